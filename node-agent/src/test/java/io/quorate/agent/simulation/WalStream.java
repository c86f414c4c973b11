package io.quorate.agent.simulation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/**
 * A standby's connection to its primary. What the standby says on it arrives in its order, also when the standby has gone meanwhile. Each
 * of the two takes it for broken when it hears of its end, or nothing for {@link #LONGEST_SILENCE}.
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

    /** @param name the epoch that the standby connects in the name of; empty for one that nobody waits for */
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

    /** So many records the standby has for good, as far as it has said. */
    Optional<Integer> flushed() {
        return flushed;
    }

    Optional<Epoch> name() {
        return name;
    }

    /** The standby gets something. */
    void received() {
        standbyHeard = world.events().now();
    }

    void confirm(int upTo) {
        send(() -> {
            flushed = Optional.of(upTo);
            primaryHeard = world.events().now();
            primary.hears();
        });
    }

    /** The standby closes it. */
    void close() {
        send(() -> primary.forget(this));
    }

    private void send(Runnable arrival) {
        lastArrival =
                Math.max(lastArrival, world.events().now() + world.host(standby).confirmationDelay());
        lastArrival = world.network().sendInOrder(lastArrival, standby, primary.node, () -> {
            if (primary.postmaster().equals(server)) {
                primary.life().after(0, arrival);
            }
        });
    }

    /** The primary hears nothing any more. */
    boolean isOverForPrimary() {
        return isSilentSince(primaryHeard);
    }

    /** The standby hears nothing any more, or that nobody there knows of it. */
    boolean isOverForStandby() {
        boolean isAnswered = world.network().isOpenBothWays(standby, primary.node);
        boolean isRefused = !primary.postmaster().equals(server) || !primary.knows(this);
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
