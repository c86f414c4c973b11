package io.quorate.consensus.model;

import java.util.List;

/**
 * One source host as it last responded.
 *
 * @param forks the ends of the latest ancestors of its timeline, oldest first
 * @param isRelay true for a standby that receives WAL from a server that this cluster cannot see
 * @param hasUnlistedPrimary true if the source's last primary was not among the source hosts, so that their answers cannot
 *     show that it has stopped
 */
public record SourceServer(
        String address,
        boolean isPrimary,
        WalPosition position,
        List<WalPosition> forks,
        boolean isRelay,
        boolean hasUnlistedPrimary) {

    /** Keeps the periodic entries in the Raft log small. A node on an older timeline asks the source itself. */
    private static final int MAX_FORKS = 32;

    /** The first format version that records {@link #isRelay} and {@link #hasUnlistedPrimary}. */
    public static final int RELAY_FORMAT = 13;

    public SourceServer(String address, boolean isPrimary, WalPosition position, List<WalPosition> forks) {
        this(address, isPrimary, position, forks, false, false);
    }

    public SourceServer {
        forks = List.copyOf(forks.subList(Math.max(0, forks.size() - MAX_FORKS), forks.size()));
    }

    /** Returns true if a standby at this position can continue with the server's timeline. */
    public boolean continues(WalPosition end) {
        return end.timeline().equals(position.timeline())
                || forks.stream().anyMatch(fork -> fork.timeline().equals(end.timeline()) && fork.reaches(end));
    }

    /** Returns true if the nodes can stream from both servers without a change. */
    public boolean isSameStream(SourceServer other) {
        return address.equals(other.address)
                && position.timeline().equals(other.position.timeline())
                && forks.equals(other.forks);
    }

    /** Returns true if the source's new commits arrive through this server. */
    public boolean isLive() {
        return isPrimary || isRelay;
    }

    public SourceServer withRelay(boolean relays) {
        return new SourceServer(address, isPrimary, position, forks, relays, hasUnlistedPrimary);
    }

    public SourceServer withUnlistedPrimary(boolean isUnlisted) {
        return new SourceServer(address, isPrimary, position, forks, isRelay, isUnlisted);
    }
}
