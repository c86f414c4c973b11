package io.quorate.agent.simulation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Simulates the consumer of a failover slot, and checks that every later primary has the WAL that it has received, with
 * the exceptions of {@link NothingAcknowledgedLost}. The consumer connects to every primary that accepts clients,
 * stays connected until that server stops, and receives WAL as soon as {@link SimSlots} allows it. It schedules no event
 * and draws no random number, so it does not change a run.
 */
final class LogicalConsumer implements Invariant {
    private final World world;
    private final List<Connection> connections = new ArrayList<>();

    /** The end of the received WAL on each branch of the history. */
    private final List<Wal> received = new ArrayList<>();

    private final Set<Epoch> epochs = new HashSet<>();
    private long longestWait;

    /**
     * Describes what the consumer did in one run.
     *
     * @param epochs the number of epochs whose primary sent WAL
     * @param longestWait the longest time for which a running primary held back WAL and sent none, in nanoseconds
     */
    record Progress(int epochs, long longestWait) {}

    private static final class Connection {
        private final SimPostgres server;
        private Optional<Long> postmaster = Optional.empty();
        private int records;
        private long waitingSince;

        Connection(SimPostgres server) {
            this.server = server;
        }

        boolean isOpen() {
            return postmaster.isPresent() && postmaster.equals(server.postmaster());
        }
    }

    LogicalConsumer(World world) {
        this.world = world;
        world.hosts().forEach(host -> connections.add(new Connection(host.postgres())));
    }

    Progress progress() {
        return new Progress(epochs.size(), longestWait);
    }

    @Override
    public void check() {
        for (Connection connection : connections) {
            SimPostgres server = connection.server;
            if (!connection.isOpen() && server.isWritable() && server.admitsClients()) {
                connection.postmaster = server.postmaster();
                connection.records = 0;
            }
            if (connection.isOpen()
                    && server.isWritable()
                    && server.simProcess().isRunning()) {
                receive(connection);
            } else {
                connection.waitingSince = world.events().now();
            }
        }
    }

    private void receive(Connection connection) {
        SimPostgres primary = connection.server;
        int records = primary.slots.confirmedBy(primary.slots.listed(), primary.disk.flushed);
        requireOnlySynchronousStandbysHoldBack(primary, records);
        longestWait = Math.max(longestWait, world.events().now() - connection.waitingSince);
        if (records > connection.records || connection.records == primary.disk.flushed) {
            connection.waitingSince = world.events().now();
        }
        if (records <= connection.records) {
            return;
        }
        connection.records = records;
        Wal wal = primary.disk.wal.first(records);
        received.removeIf(earlier -> earlier.isPrefixOf(wal));
        received.add(wal);
        epochs.add(primary.disk.epoch);
        for (SimPostgres other : world.others(primary.node)) {
            if (other.isWritable() && other.disk.epoch.compareTo(primary.disk.epoch) > 0) {
                require(other, wal);
            }
        }
    }

    private static void requireOnlySynchronousStandbysHoldBack(SimPostgres primary, int records) {
        SyncSet set = primary.configured();
        if (set.canAcknowledge() && records < primary.slots.confirmedBy(set.standbys(), primary.disk.flushed)) {
            throw new Violation("a standby that is not synchronous holds back the logical consumer, which waits for "
                    + primary.slots.listed() + ": " + primary);
        }
    }

    @Override
    public void promotionCalled(NodeId node, Epoch epoch) {
        received.forEach(wal -> require(world.host(node).postgres(), wal));
    }

    @Override
    public void admitted(SimPostgres server) {
        if (server.isWritable() && !world.host(server.node).isWakingUp()) {
            received.forEach(wal -> require(server, wal));
        }
    }

    private void require(SimPostgres server, Wal wal) {
        if (world.overlaps().isReplaced(server)) {
            return;
        }
        for (Wal record : wal.beyond(wal.sharedWith(server.disk.wal))) {
            if (world.guarantees().protects(record.epoch()) && !world.walLoss().excuses(server, record)) {
                throw new Violation(server.node + " is primary and lacks " + record + " of epoch " + record.epoch()
                        + ", which the logical consumer has received: " + server);
            }
        }
    }
}
