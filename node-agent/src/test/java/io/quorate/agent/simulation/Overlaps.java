package io.quorate.agent.simulation;

import io.quorate.agent.core.server.ReceiverPromise;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks a suspected primary whose lease was superseded by the next grant. From that moment it has too few standbys to
 * acknowledge a new write, and any write that a late confirmation acknowledges exists on every later primary. Other
 * invariants use this class to find out which primaries are exempt, and for how long.
 */
final class Overlaps implements Invariant {
    private final World world;
    private final List<ReplacedPrimary> replaced = new ArrayList<>();
    private Optional<Lease> suspected = Optional.empty();
    private Count count = new Count(0, 0, 0);

    /**
     * A primary whose lease was superseded by the next grant.
     *
     * @param lasts the longest time after the grant for which the lease would have lasted, in nanoseconds
     */
    private record ReplacedPrimary(NodeId node, Epoch epoch, long grantedAt, long lasts) {}

    /**
     * Counts the suspicions and their outcomes.
     *
     * @param withPromises the number of suspicions that a renewal ended after a standby had already promised
     */
    record Count(long begun, long withPromises, long granted) {
        Count plus(Count other) {
            return new Count(begun + other.begun, withPromises + other.withPromises, granted + other.granted);
        }

        @Override
        public String toString() {
            return begun + " suspicions, " + withPromises + " ended by a renewal after a promise, " + granted
                    + " by a grant";
        }
    }

    Overlaps(World world) {
        this.world = world;
    }

    Count count() {
        return count;
    }

    boolean isReplaced(NodeId node, Epoch epoch) {
        return replaced.stream()
                .anyMatch(each -> each.node().equals(node) && each.epoch().equals(epoch));
    }

    boolean isReplaced(SimPostgres server) {
        return isReplaced(server.node, server.disk.epoch);
    }

    /** Shortens the exemptions to the time that a newly activated policy allows. */
    void limitTo(Duration longest) {
        replaced.replaceAll(each -> new ReplacedPrimary(
                each.node(), each.epoch(), each.grantedAt(), Math.min(each.lasts(), longest.toNanos())));
    }

    /** Returns true if the replaced primary may still accept writes, which then block. */
    boolean mayStillBeWritable(NodeId node, Epoch epoch) {
        for (ReplacedPrimary each : replaced) {
            if (world.events().now() < each.grantedAt() + each.lasts()
                    && each.node().equals(node)
                    && each.epoch().equals(epoch)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void committed(ClusterCommand command) {
        Optional<Lease> before = suspected;
        suspected = world.newest().lease().filter(Lease::isSuspected);
        if (before.isEmpty()) {
            count = count.plus(new Count(command instanceof DoubtLease ? 1 : 0, 0, 0));
        } else if (command instanceof ClusterCommand.GrantLease) {
            long lasts = world.guarantees().active().leaseDuration().toNanos();
            replaced.add(new ReplacedPrimary(
                    before.get().holder(), before.get().epoch(), world.events().now(), lasts));
            count = count.plus(new Count(0, 0, 1));
        } else if (suspected.isEmpty() && world.newest().lease().isPresent()) {
            Optional<ReceiverPromise> promise = Optional.of(ReceiverPromise.duringSuspicion(
                    before.get().epoch(), before.get().renewals()));
            boolean isPromised = world.hosts().stream()
                    .anyMatch(host -> host.postgres().disk.promise.known().equals(promise));
            count = count.plus(new Count(0, isPromised ? 1 : 0, 0));
        }
    }

    @Override
    public void check() {
        for (ReplacedPrimary each : replaced) {
            SimPostgres server = world.host(each.node()).postgres();
            if (server.isWritable() && server.disk.epoch.equals(each.epoch()) && server.couldAcknowledge()) {
                throw new Violation(each.node() + " could acknowledge writes after the next grant: " + server);
            }
        }
    }

    /** Checks that clients cannot see an unconfirmed write. A commit becomes visible when its session is terminated. */
    @Override
    public void admitted(SimPostgres server) {
        boolean isAlone = world.newest().sync().filter(SyncReplication::isAlone).isPresent();
        if (server.abandoned().isPresent() && !isAlone && !isReplaced(server)) {
            throw new Violation(server.node + " lets clients see a write that no standby has confirmed: " + server);
        }
    }

    @Override
    public void acknowledged(SimPostgres primary, Wal write) {
        if (!isReplaced(primary)) {
            return;
        }
        for (SimPostgres other : world.others(primary.node)) {
            if (other.isWritable()
                    && other.disk.epoch.compareTo(primary.disk.epoch) > 0
                    && !write.isPrefixOf(other.disk.wal)) {
                throw new Violation(
                        primary.node + " acknowledges " + write + ", which a later primary lacks: " + other);
            }
        }
    }
}
