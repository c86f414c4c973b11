package io.quorate.agent.simulation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks that every acknowledged write exists on every later primary from the moment of its promotion. Does not apply
 * to asynchronous replication, which gives no such guarantee.
 */
final class NothingAcknowledgedLost implements Invariant {
    private final World world;
    private final List<Wal> writes = new ArrayList<>();

    NothingAcknowledgedLost(World world) {
        this.world = world;
    }

    @Override
    public void acknowledged(SimPostgres primary, Wal write) {
        writes.add(write);
    }

    @Override
    public void promotionCalled(NodeId node, Epoch epoch) {
        require(world.host(node).postgres());
    }

    @Override
    public void admitted(SimPostgres server) {
        if (server.isWritable() && !world.host(server.node).isWakingUp()) {
            require(server);
        }
    }

    private void require(SimPostgres server) {
        if (!world.overlaps().isReplaced(server)) {
            Wal held = server.disk.wal;
            for (int i = writes.size() - 1; i >= 0; i--) {
                Wal write = writes.get(i);
                held = held.first(write.length());
                if (held != write
                        && world.guarantees().protects(write.epoch())
                        && !write.isPrefixOf(server.disk.wal)
                        && !world.walLoss().excuses(server, write)) {
                    throw new Violation(server.node + " is primary and has lost " + write + " of epoch " + write.epoch()
                            + ": " + server);
                }
            }
        }
    }
}
