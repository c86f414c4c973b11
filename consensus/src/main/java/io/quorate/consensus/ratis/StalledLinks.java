package io.quorate.consensus.ratis;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Decides which connections to reset after a network partition has healed. TCP retransmits the data that was sent
 * during the partition at doubling intervals of up to two minutes, and all later data waits behind it. Ratis has no
 * setting for this. This class therefore probes a silent voter, and resets its connections when a probe succeeds after
 * an earlier one was lost. A voter that is only slow keeps its connections, because a new handshake would slow it down
 * further.
 *
 * <p>A voter that was down needs the same reset, because gRPC backs off for up to two minutes after refused connections
 * and fails every vote request meanwhile. This class is not thread-safe.
 *
 * @param <P> the type that represents a voter
 */
final class StalledLinks<P> {
    private final Function<P, ProbeResult> probe;
    private final Consumer<P> reconnect;
    private final Map<P, ProbeResult> failed = new HashMap<>();
    private OptionalLong term = OptionalLong.empty();
    private boolean hasTermChanged;

    /** The result of an attempt to connect to a voter. */
    enum ProbeResult {
        ACCEPTED,

        /** The host is reachable, but no process listens on the port. */
        REFUSED,

        LOST
    }

    StalledLinks(Function<P, ProbeResult> probe, Consumer<P> reconnect) {
        this.probe = probe;
        this.reconnect = reconnect;
    }

    /**
     * Records the current Raft term. A follower normally waits only for its leader, but during an election it may have
     * contacted every voter. After a term change, the next check therefore probes each voter once.
     *
     * @param now the current term of this node
     */
    void updateTerm(long now) {
        hasTermChanged |= term.isPresent() && term.getAsLong() != now;
        term = OptionalLong.of(now);
    }

    /**
     * Probes the voters whose connections may be stalled, and resets the connections to those that are reachable again.
     *
     * @param voters all other voters
     * @param silent the voters from which this node is awaiting a response
     * @param responsive the voters whose connections are known to work
     */
    void check(Collection<P> voters, Collection<P> silent, Collection<P> responsive) {
        failed.keySet().retainAll(voters);
        failed.keySet().removeAll(responsive);
        // Also probe unreachable voters that this node is not sending to now, because it will contact them when it
        // becomes a candidate.
        Set<P> due = new LinkedHashSet<>(failed.keySet());
        due.addAll(hasTermChanged ? voters : silent);
        hasTermChanged = false;
        for (P voter : due) {
            ProbeResult answer = probe.apply(voter);
            if (answer == ProbeResult.LOST) {
                failed.put(voter, answer);
            } else if (answer == ProbeResult.REFUSED) {
                failed.putIfAbsent(voter, answer);
            } else if (failed.remove(voter) != null) {
                reconnect.accept(voter);
            }
        }
    }

    /** Forgets the voters that were only down. On a leader, Ratis ends the backoff itself whenever an append fails. */
    void forgetRefusals() {
        failed.values().removeIf(ProbeResult.REFUSED::equals);
    }
}
