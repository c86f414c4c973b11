package io.quorate.consensus.model;

import java.util.List;

/**
 * One source host as it last responded.
 *
 * @param forks the ends of the latest ancestors of its timeline, oldest first
 */
public record SourceServer(String address, boolean isPrimary, WalPosition position, List<WalPosition> forks) {
    /** Keeps the periodic entries in the Raft log small. A node on an older timeline asks the source itself. */
    private static final int MAX_FORKS = 32;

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
}
