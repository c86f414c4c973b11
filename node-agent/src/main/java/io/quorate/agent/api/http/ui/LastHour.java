package io.quorate.agent.api.http.ui;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.LeaseReport;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.model.Lease;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Keeps the worst value of each ten-second interval of the last hour, timed by this agent's uptime. This class is
 * thread-safe and uses a fixed 12 kB of memory.
 */
final class LastHour {
    static final long STEP_MS = 10_000;
    static final int STEPS = 360;

    private static final long NOT_KNOWN = -1;

    /** The recorded series. In each of them, a greater value is worse. */
    enum Series {
        /** The write availability, as a {@link Phase}. */
        WRITES,
        /** The lag of the standby that is furthest behind. */
        LAG_BYTES,
        RENEWAL_MS,
        /** How long this agent was not scheduled to run. */
        PAUSE_MS
    }

    /** The write availability of the cluster. The browser identifies each value by its number. */
    enum Phase {
        WRITES(0),
        PAUSED(1),
        NOT_KNOWN(2),
        NO_WRITES(3),
        STANDBY_CLUSTER(4);

        private final int severity;

        Phase(int severity) {
            this.severity = severity;
        }
    }

    private final Map<Series, long[]> valuesBySeries = new EnumMap<>(Series.class);
    private long step;
    private List<?> phaseInputs = List.of();

    LastHour() {
        for (Series series : Series.values()) {
            long[] values = new long[STEPS];
            Arrays.fill(values, NOT_KNOWN);
            valuesBySeries.put(series, values);
        }
    }

    synchronized void record(long uptime, PageModel model) {
        ClusterView view = model.view();
        // The phase is expensive, so it is computed once per interval and after a change.
        List<?> inputs = List.of(
                uptime / STEP_MS,
                model.isConnected(),
                model.unreachable(),
                view.state().pause(),
                view.state().lease().map(Lease::isSuspected),
                view.holder().flatMap(view::fresh).map(own -> List.of(own.acceptsWrites(), own.problems())));
        if (!inputs.equals(phaseInputs)) {
            phaseInputs = inputs;
            record(uptime, Series.WRITES, phase(model).severity);
        }
        view.state()
                .members()
                .keySet()
                .forEach(node -> view.lagOf(node).ifPresent(lag -> record(uptime, Series.LAG_BYTES, Math.max(0, lag))));
        view.holder()
                .filter(holder -> !view.state().isLeasePaused())
                .flatMap(view::fresh)
                .flatMap(NodeStatus::leaseReport)
                .flatMap(LeaseReport::lastRoundTrip)
                .ifPresent(trip -> record(uptime, Series.RENEWAL_MS, trip.toMillis()));
    }

    private static Phase phase(PageModel model) {
        return switch (Verdict.of(model, model.statusWithoutProblems()).writes()) {
            case YES -> model.state().pause().blocksLeaseChanges() ? Phase.PAUSED : Phase.WRITES;
            case NOT_KNOWN -> Phase.NOT_KNOWN;
            case NO -> model.state().isFollowing() ? Phase.STANDBY_CLUSTER : Phase.NO_WRITES;
        };
    }

    synchronized void record(long uptime, Series series, long value) {
        advance(uptime);
        long[] values = Objects.requireNonNull(valuesBySeries.get(series));
        values[slotOf(step)] = Math.max(values[slotOf(step)], value);
    }

    /** Returns each series since the agent's start, newest value last, with -1 for unknown values. */
    synchronized ObjectNode document(long uptime) {
        advance(uptime);
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        json.put("step_ms", STEP_MS).put("steps", STEPS);
        valuesBySeries.forEach((figure, values) -> {
            ArrayNode series = json.putArray(Wording.word(figure));
            for (long each = Math.max(0, step - STEPS + 1); each <= step; each++) {
                series.add(values[slotOf(each)]);
            }
        });
        return json;
    }

    private void advance(long uptime) {
        long now = Math.max(step, uptime / STEP_MS);
        for (long each = Math.max(step, now - STEPS) + 1; each <= now; each++) {
            for (long[] values : valuesBySeries.values()) {
                values[slotOf(each)] = NOT_KNOWN;
            }
        }
        step = now;
    }

    private static int slotOf(long step) {
        return (int) (step % STEPS);
    }
}
