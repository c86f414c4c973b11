package io.quorate.agent.simulation;

import io.quorate.agent.postgres.ReceiverPromise;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What holds of a primary whose doubted lease was ended by the next grant: from that moment on it has too few standbys to acknowledge anything new,
 * and what a late confirmation releases is on every later primary. Other invariants ask here whom they have to exempt, and for how long.
 */
final class Overlaps implements Invariant {
    private final World world;
    private final List<Ousted> ousted = new ArrayList<>();
    private Optional<Lease> doubted = Optional.empty();
    private Count count = new Count(0, 0, 0);

    /** @param until when its lease would have run out, at the latest */
    private record Ousted(NodeId node, Epoch epoch, long until) {}

    /** @param withPromises of those that a renewal has ended: a standby had promised by then */
    record Count(long begun, long withPromises, long granted) {
        Count plus(Count other) {
            return new Count(begun + other.begun, withPromises + other.withPromises, granted + other.granted);
        }

        @Override
        public String toString() {
            return begun + " doubts, " + withPromises + " ended by a renewal after a promise, " + granted
                    + " by a grant";
        }
    }

    Overlaps(World world) {
        this.world = world;
    }

    Count count() {
        return count;
    }

    boolean isOusted(NodeId node, Epoch epoch) {
        return ousted.stream()
                .anyMatch(each -> each.node().equals(node) && each.epoch().equals(epoch));
    }

    boolean isOusted(SimPostgres server) {
        return isOusted(server.node, server.disk.epoch);
    }

    /** It may still take writes, which wait. */
    boolean mayGoOn(NodeId node, Epoch epoch) {
        for (Ousted each : ousted) {
            if (world.events().now() < each.until()
                    && each.node().equals(node)
                    && each.epoch().equals(epoch)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void committed(ClusterCommand command) {
        Optional<Lease> before = doubted;
        doubted = world.newest().lease().filter(Lease::isDoubted);
        if (before.isEmpty()) {
            count = count.plus(new Count(command instanceof DoubtLease ? 1 : 0, 0, 0));
        } else if (command instanceof ClusterCommand.GrantLease) {
            long lasts = world.newest().settings().leaseDuration().toNanos();
            ousted.add(new Ousted(
                    before.get().holder(), before.get().epoch(), world.events().now() + lasts));
            count = count.plus(new Count(0, 0, 1));
        } else if (doubted.isEmpty() && world.newest().lease().isPresent()) {
            Optional<ReceiverPromise> promise = Optional.of(
                    ReceiverPromise.inDoubt(before.get().epoch(), before.get().renewals()));
            boolean isPromised = world.hosts().stream()
                    .anyMatch(host -> host.postgres().disk.promise.known().equals(promise));
            count = count.plus(new Count(0, isPromised ? 1 : 0, 0));
        }
    }

    @Override
    public void holds() {
        for (Ousted each : ousted) {
            SimPostgres server = world.host(each.node()).postgres();
            if (server.isWritable() && server.disk.epoch.equals(each.epoch()) && server.couldAcknowledge()) {
                throw new Violation(each.node() + " could acknowledge writes after the next grant: " + server);
            }
        }
    }

    /** A commit whose session was ended is visible. */
    @Override
    public void admitted(SimPostgres server) {
        boolean isAlone = world.newest().sync().filter(SyncReplication::isAlone).isPresent();
        if (server.abandoned().isPresent() && !isAlone && !isOusted(server)) {
            throw new Violation(server.node + " lets clients see a write that no standby has confirmed: " + server);
        }
    }

    @Override
    public void acknowledged(SimPostgres primary, Wal write) {
        if (!isOusted(primary)) {
            return;
        }
        for (SimPostgres other : world.others(primary.node)) {
            if (other.isWritable()
                    && other.disk.epoch.compareTo(primary.disk.epoch) > 0
                    && !write.isBeginningOf(other.disk.wal)) {
                throw new Violation(
                        primary.node + " acknowledges " + write + ", which a later primary lacks: " + other);
            }
        }
    }
}
