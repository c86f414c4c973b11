package io.quorate.deploy.cluster;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** When the steps of a change of the primary were reached, by the time stamps in the agents' own logs. All nodes have this machine's clock. */
final class FailoverSteps {
    /** In their order. Each step ends with the first line, on any node, of the rule that begins the next one. */
    private static final List<Step> STEPS = List.of(
            new Step("death seen", "rule=\"N15\""),
            new Step("vacancy seen by a standby", "rule=\"N46\""),
            new Step("doubted", "rule=\"N66\""),
            new Step("promises complete", "action=\"GrantLease"),
            new Step("granted and renewed", "rule=\"N34\""),
            new Step("promoted and recorded", "rule=\"N50\""),
            new Step("confirmed by a standby", "rule=\"N22\""),
            new Step("established", "rule=\"N24\""));

    private final List<AgentLog> logs;

    private record Step(String name, String text) {}

    /** From now on. */
    FailoverSteps(LocalCluster cluster) {
        logs = cluster.names().stream()
                .map(name -> AgentLog.of(cluster.node(name)))
                .toList();
    }

    /** How long each step took, of a pause between these two answers. A step that this change did not have is left out. */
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
        took.put("client let in, and its row acknowledged", Duration.between(before, end));
        return took;
    }
}
