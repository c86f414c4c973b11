package io.quorate.agent.simulation;

/** Checks that no server runs on a data directory that a clone or rewind left incomplete. */
final class IncompleteDataNeverStarted implements Invariant {
    private final World world;

    IncompleteDataNeverStarted(World world) {
        this.world = world;
    }

    @Override
    public void check() {
        for (Host host : world.hosts()) {
            SimPostgres server = host.postgres();
            if (server.isRunning() && server.disk.isHalfCopied) {
                throw new Violation("a server runs on an unfinished directory: " + server);
            }
        }
    }
}
