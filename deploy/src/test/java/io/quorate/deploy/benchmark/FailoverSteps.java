package io.quorate.deploy.benchmark;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.Answer;
import io.quorate.deploy.harness.LocalCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Measures the steps of a change of primary from the timestamps in the agent logs. All nodes use this machine's clock.
 */
final class FailoverSteps {
    /**
     * The steps, in order. Each step ends with the first log line, on any node, of the rule that starts the next step.
     */
    private static final List<Step> STEPS = List.of(
            new Step("failure detected", "rule=\"N15\""),
            new Step("missing lease holder seen by a standby", "rule=\"N46\""),
            new Step("suspected", "rule=\"N66\""),
            new Step("promises complete", "action=\"GrantLease"),
            new Step("granted and renewed", "rule=\"N34\""),
            new Step("promoted and recorded", "rule=\"N50\""),
            new Step("confirmed by a standby", "rule=\"N22\""),
            new Step("established", "rule=\"N24\""));

    private final List<AgentLog> logs;

    private record Step(String name, String text) {}

    /** Starts reading the agent logs at their current end. */
    FailoverSteps(LocalCluster cluster) {
        logs = cluster.names().stream()
                .map(name -> AgentLog.of(cluster.node(name)))
                .toList();
    }

    /**
     * Returns how long each step took during the outage between the two answers. Steps that did not occur are omitted.
     */
    Map<String, Duration> between(Answer last, Answer first) {
        Instant now = Instant.now();
        long nanos = System.nanoTime();
        Instant before = now.minusNanos(nanos - last.at());
        Instant end = now.minusNanos(nanos - first.at());
        Map<String, Duration> took = new LinkedHashMap<>();
        for (Step step : STEPS) {
            Optional<Instant> reached = logs.stream()
                    .flatMap(log -> log.timeOf(step.text()).stream())
                    .min(Comparator.naturalOrder());
            if (reached.isPresent()
                    && !reached.get().isBefore(before)
                    && !reached.get().isAfter(end)) {
                took.put(step.name(), Duration.between(before, reached.get()));
                before = reached.get();
            }
        }
        took.put("client connected and its row acknowledged", Duration.between(before, end));
        return took;
    }
}
