package io.quorate.agent.simulation;

import java.util.List;

/**
 * Records the same kind of trace for a random run as a {@link Scenario} does: the faults, the decisions with their rules,
 * and the state changes of each server.
 */
final class RunTracer implements AutoCloseable {
    private static final int KEPT_LINES = 120;

    private final ScenarioTrace trace;
    private final WorldObserver observer;
    private final RuleTraceAppender ruleListener;

    /**
     * Creates a recorder for the given simulation.
     *
     * @param notes the operations of the simulated agents
     */
    RunTracer(World world, OperationNotes notes) {
        trace = new ScenarioTrace(world.events());
        observer = new WorldObserver(world, trace, notes);
        ruleListener = new RuleTraceAppender(trace);
        world.onTrace(line -> trace.add("EVENT", line));
        world.raft().onCommit(command -> {
            world.check().committed(command);
            observer.committed(command);
        });
    }

    /** Marks the start of the fault period. Times in the trace are relative to this point. */
    void begin() {
        trace.begin();
        observer.begin();
    }

    /** Records the changes caused by the last event. */
    void observe() {
        if (trace.hasBegun()) {
            observer.observe();
        }
    }

    /** Returns the last lines of the trace. */
    String text() {
        List<String> lines = trace.text().lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - KEPT_LINES), lines.size()));
    }

    @Override
    public void close() {
        ruleListener.close();
    }
}
