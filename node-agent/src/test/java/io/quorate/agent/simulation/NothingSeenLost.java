package io.quorate.agent.simulation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;

/**
 * Checks that everything a client has read on a primary exists on every later primary, except for writes whose client
 * had stopped waiting.
 */
final class NothingSeenLost implements Invariant {
    private final World world;
    private final Set<Wal> cancelled = Collections.newSetFromMap(new IdentityHashMap<>());
    private Wal seen = Wal.EMPTY;

    /**
     * The reads on primaries whose lease ended during a suspicion. They may be behind what other clients have read, and
     * must not be lost either.
     */
    private final List<Wal> seenLate = new ArrayList<>();

    NothingSeenLost(World world) {
        this.world = world;
    }

    @Override
    public void cancelled(Wal write) {
        cancelled.add(write);
    }

    @Override
    public void read(SimPostgres primary, Wal upTo) {
        Wal newest = upTo;
        while (cancelled.contains(newest)) {
            newest = newest.first(newest.length() - 1);
        }
        if (world.overlaps().isReplaced(primary)) {
            seenLate.add(newest);
        } else {
            seen = newest;
        }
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
            require(server, seen);
            seenLate.forEach(late -> require(server, late));
        }
    }

    private void require(SimPostgres server, Wal read) {
        Wal seen = read;
        while (world.walLoss().excuses(server, seen) || cancelled.contains(seen)) {
            seen = seen.first(seen.length() - 1);
        }
        boolean isGuaranteed = world.guarantees().protects(seen.epoch());
        if (isGuaranteed && !seen.isPrefixOf(server.disk.wal)) {
            throw new Violation(server.node + " is primary and has lost " + seen + " of epoch " + seen.epoch()
                    + ", which a client has read: " + server);
        }
    }
}
