package io.quorate.agent.simulation;

import java.util.List;

/**
 * Checks that at most one server accepts writes. There are two exceptions: a host that was suspended, until its guard
 * has run; and, with eager failover, a suspected primary whose lease would not have expired yet (see {@link Overlaps}).
 */
final class OneWritablePrimary implements Invariant {
    private final World world;

    OneWritablePrimary(World world) {
        this.world = world;
    }

    @Override
    public void check() {
        int writable = 0;
        for (Host host : world.hosts()) {
            if (counts(host)) {
                writable++;
            }
        }
        if (writable > 1) {
            List<SimPostgres> servers = world.hosts().stream()
                    .filter(this::counts)
                    .map(Host::postgres)
                    .toList();
            throw new Violation("more than one server accepts writes: " + servers);
        }
    }

    private boolean counts(Host host) {
        SimPostgres server = host.postgres();
        return server.isWritable()
                && !host.isWakingUp()
                && !world.overlaps().mayStillBeWritable(server.node, server.disk.epoch);
    }
}
