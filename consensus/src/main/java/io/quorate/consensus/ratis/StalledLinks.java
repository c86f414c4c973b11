package io.quorate.consensus.ratis;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Finds the connections that are to be made anew after a network has healed. What was sent into a cut is sent again by TCP after pauses that double,
 * up to two minutes, and all else waits behind it; Ratis has no setting for that. So a silent voter is knocked at, and its connections are replaced
 * when a knock gets through after one was lost. A voter that is only slow keeps its connections: a new handshake would make it slower. Used by one
 * thread.
 *
 * @param <P> a voter
 */
final class StalledLinks<P> {
    private final Function<P, Knock> knock;
    private final Consumer<P> connectAnew;
    private final Set<P> lost = new HashSet<>();
    private OptionalLong term = OptionalLong.empty();
    private boolean hasTermChanged;

    /** What has come of an attempt to connect. */
    enum Knock {
        ACCEPTED,

        /** Its host is there, and nobody listens. */
        REFUSED,

        LOST
    }

    StalledLinks(Function<P, Knock> knock, Consumer<P> connectAnew) {
        this.knock = knock;
        this.connectAnew = connectAnew;
    }

    /**
     * A follower waits for nobody but its leader. But in an election it may have asked everybody, so each is knocked at once in the next look.
     *
     * @param now the term that this node is in
     */
    void inTerm(long now) {
        hasTermChanged |= term.isPresent() && term.getAsLong() != now;
        term = OptionalLong.of(now);
    }

    /**
     * @param voters all others
     * @param silent those of them whose answer this node waits for
     * @param heard those whose connections are known to work
     */
    void look(Collection<P> voters, Collection<P> silent, Collection<P> heard) {
        lost.retainAll(voters);
        lost.removeAll(heard);
        // Also those that this node has nothing to say to now: it will when it stands for election.
        Set<P> due = new LinkedHashSet<>(lost);
        due.addAll(hasTermChanged ? voters : silent);
        hasTermChanged = false;
        for (P voter : due) {
            Knock answer = knock.apply(voter);
            if (answer == Knock.LOST) {
                lost.add(voter);
            } else if (answer == Knock.ACCEPTED && lost.remove(voter)) {
                connectAnew.accept(voter);
            }
        }
    }
}
