package io.quorate.agent.simulation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/**
 * A standby's replication connection to its primary. The standby's messages arrive in order, even if the standby has
 * gone down in the meantime. Each side considers the connection broken when it learns that it was closed, or receives
 * nothing for {@link #LONGEST_SILENCE}.
 */
final class WalStream {
    /** Matches wal_sender_timeout on the primary and the TCP timeouts of the standby's connection. */
    private static final long LONGEST_SILENCE = 5_000 * Dice.MS;

    private final World world;
    private final NodeId standby;
    private final Optional<Epoch> name;
    private final SimPostgres primary;
    private final Optional<Long> server;
    private long lastArrival;
    private long primaryHeard;
    private long standbyHeard;
    private Optional<Integer> flushed = Optional.empty();

    /**
     * Opens a connection.
     *
     * @param name the epoch that the standby identifies itself with, or empty for a standby that commits never wait for
     */
    WalStream(World world, NodeId standby, Optional<Epoch> name, SimPostgres primary) {
        this.world = world;
        this.standby = standby;
        this.name = name;
        this.primary = primary;
        this.server = primary.postmaster();
        this.primaryHeard = world.events().now();
        this.standbyHeard = primaryHeard;
    }

    NodeId standby() {
        return standby;
    }

    /** Returns the number of records that the standby has reported as flushed. */
    Optional<Integer> flushed() {
        return flushed;
    }

    Optional<Epoch> name() {
        return name;
    }

    /** Records that the standby received data. */
    void received() {
        standbyHeard = world.events().now();
    }

    void confirm(int upTo) {
        send(() -> {
            flushed = Optional.of(upTo);
            primary.slots.confirm(standby, upTo);
            primaryHeard = world.events().now();
            primary.onStandbyReply();
        });
    }

    /** Closes the connection from the standby's side. */
    void close() {
        send(() -> primary.forget(this));
    }

    private void send(Runnable arrival) {
        lastArrival =
                Math.max(lastArrival, world.events().now() + world.host(standby).confirmationDelay());
        lastArrival = world.network().sendInOrder(lastArrival, standby, primary.node, () -> {
            if (primary.postmaster().equals(server)) {
                primary.simProcess().after(0, arrival);
            }
        });
    }

    /** Returns true if the connection has timed out on the primary. */
    boolean isOverForPrimary() {
        return isSilentSince(primaryHeard);
    }

    /**
     * Returns true if the connection has timed out on the standby, or if the standby has learned that the primary no
     * longer knows the connection.
     */
    boolean isOverForStandby() {
        boolean isAnswered = world.network().isOpenBothWays(standby, primary.node);
        boolean isRefused = !primary.postmaster().equals(server)
                || !primary.knows(this)
                || world.network().portFilter(standby, primary.node) == Network.PortFilter.REJECT;
        return isSilentSince(standbyHeard) || (isAnswered && isRefused);
    }

    private boolean isSilentSince(long heard) {
        return world.events().now() - heard > LONGEST_SILENCE;
    }

    @Override
    public String toString() {
        return standby
                + name.map(epoch -> " of epoch " + epoch).orElse("")
                + flushed.map(records -> " has " + Wal.lsn(records)).orElse("");
    }
}
