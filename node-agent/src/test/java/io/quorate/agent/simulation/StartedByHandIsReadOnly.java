package io.quorate.agent.simulation;

/** Checks that a server which the agent has not started is in recovery, even if no other node is primary. */
final class StartedByHandIsReadOnly implements Invariant {
    @Override
    public void startedByHand(SimPostgres server) {
        if (server.isWritable()) {
            throw new Violation("a server that was started by hand is writable: " + server);
        }
    }
}
