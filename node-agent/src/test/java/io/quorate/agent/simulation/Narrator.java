package io.quorate.agent.simulation;

import java.util.List;

/**
 * Records the same kind of trace for a random run as a {@link Story} does: the faults, the decisions with their rules,
 * and the state changes of each server.
 */
final class Narrator implements AutoCloseable {
    private static final int KEPT_LINES = 120;

    private final Telling telling;
    private final Onlooker onlooker;
    private final RuleEar ear;

    /**
     * Creates a recorder for the given simulation.
     *
     * @param notes the operations of the simulated agents
     */
    Narrator(World world, OperationNotes notes) {
        telling = new Telling(world.events());
        onlooker = new Onlooker(world, telling, notes);
        ear = new RuleEar(telling);
        world.onTell(line -> telling.tell("EVENT", line));
        world.raft().onCommit(command -> {
            world.check().committed(command);
            onlooker.committed(command);
        });
    }

    /** Marks the start of the fault period. Times in the trace are relative to this point. */
    void begin() {
        telling.begin();
        onlooker.begin();
    }

    /** Records the changes caused by the last event. */
    void look() {
        if (telling.hasBegun()) {
            onlooker.look();
        }
    }

    /** Returns the last lines of the trace. */
    String text() {
        List<String> lines = telling.text().lines().toList();
        return String.join("\n", lines.subList(Math.max(0, lines.size() - KEPT_LINES), lines.size()));
    }

    @Override
    public void close() {
        ear.close();
    }
}
