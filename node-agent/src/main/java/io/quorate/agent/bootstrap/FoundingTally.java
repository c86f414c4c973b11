package io.quorate.agent.bootstrap;

import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The answers of the other voters, sorted by what they mean for a node that would found. */
final class FoundingTally {
    private final FoundingRecord own;
    private final String ownClaimant;
    private final Rivals rivals = new Rivals();
    private final List<String> refusals = new ArrayList<>();
    private final Set<Set<String>> foundings = new HashSet<>();
    private final SortedMap<NodeId, String> awaited = new TreeMap<>();
    /** Those of them that have answered, and not met this agent where its node should be. */
    private final SortedMap<NodeId, String> unmet = new TreeMap<>();

    private final SortedSet<String> words = new TreeSet<>();
    private final SortedMap<NodeId, Past> pasts = new TreeMap<>();
    private boolean wasThere;
    private int waitingForThis;
    private int voters = 1;

    /**
     * @param own word of this node
     * @param ownClaimant that of this process
     * @param met whom it has met
     */
    FoundingTally(FoundingRecord own, String ownClaimant, List<Claim> met) {
        this.own = own;
        this.ownClaimant = ownClaimant;
        words.add(own.word());
        rivals.add(own.node(), ownClaimant, "");
        met.forEach(rivals::add);
    }

    void count(NodeId voter, ProbeAnswer answer) {
        voters++;
        answer.accept(new Counter(voter)).run();
    }

    /**
     * A refusal counts more than anything that is still awaited, and so does a founding that this node took part in: whoever has
     * founded had the answers of all, this node's included.
     */
    FoundingDecision decide() {
        if (!refusals.isEmpty()) {
            return new FoundingDecision.Refuse(String.join("; ", refusals));
        }
        if (!foundings.isEmpty()) {
            return joinFounding();
        }
        awaited.putAll(unmet);
        SortedSet<String> disputes = rivals.sentences();
        return awaited.isEmpty() && disputes.isEmpty()
                ? new FoundingDecision.Found(words)
                : new FoundingDecision.Await(awaited, disputes);
    }

    private FoundingDecision joinFounding() {
        if (foundings.size() > 1) {
            return new FoundingDecision.Refuse(
                    "the other nodes were initialised in different foundings: empty the state, Raft and"
                            + " data directories of the nodes that are wrong, and take them in as new members");
        }
        Set<String> foundedWith = foundings.iterator().next();
        if (foundedWith.size() != voters) {
            return new FoundingDecision.Refuse(
                    "the cluster was founded by " + foundedWith.size() + " voters, and peers of this"
                            + " node's configuration lists " + voters + ": peers must be the same on every node");
        }
        return wasThere || (!pasts.containsValue(Past.POSSIBLE) && hasNobodyVoted())
                ? new FoundingDecision.Found(new TreeSet<>(foundedWith))
                : joinLate(foundedWith);
    }

    /**
     * So many wait for this very agent, and have never voted, that the rest is no majority, also with this node: whatever its disk has
     * forgotten, nothing came of it.
     */
    private boolean hasNobodyVoted() {
        return 2 * (voters - waitingForThis) <= voters;
    }

    /**
     * This process was not there when the others founded. Either the agent was started again in that moment, or the disk is a copy from before, and
     * what the node has voted for since is forgotten.
     */
    private FoundingDecision joinLate(Set<String> foundedWith) {
        if (pasts.containsValue(Past.POSSIBLE)) {
            return new FoundingDecision.Refuse("cluster " + own.cluster() + " has been founded, and " + own.node()
                    + " may have voted in it since: this machine's disks are from before that, or its first start comes too late."
                    + " 'clusterctl member replace " + own.node()
                    + "' takes it in anew, then 'clusterctl member invite "
                    + own.node() + "' prints the line for it");
        }
        // A second machine of this name is not where its node should be, whatever is known of that.
        SortedMap<NodeId, String> unsure = new TreeMap<>(unmet);
        boolean isKnown = pasts.containsValue(Past.NEVER) || hasNobodyAgreed();
        pasts.forEach((voter, past) -> {
            if (past != Past.NOT_TOLD && !isKnown) {
                unsure.put(voter, "cannot tell yet whether " + own.node() + " has taken part already");
            }
        });
        return unsure.isEmpty()
                ? new FoundingDecision.Found(new TreeSet<>(foundedWith))
                : new FoundingDecision.Await(unsure, new TreeSet<>());
    }

    /**
     * Every majority has another node than this one in it, and would have left something there. Those that have founded are too few to elect a leader
     * who could tell more: they wait for this node, and it must not wait for them.
     */
    private boolean hasNobodyAgreed() {
        return awaited.isEmpty()
                && 2 * pasts.size() <= voters
                && pasts.values().stream().allMatch(past -> past == Past.NOTHING_STORED || past == Past.NOT_TOLD);
    }

    /** What each kind of answer adds. */
    private final class Counter implements ProbeAnswer.Handler<Runnable> {
        private final NodeId voter;

        private Counter(NodeId voter) {
            this.voter = voter;
        }

        @Override
        public Runnable none(ProbeAnswer.None answer) {
            return () -> awaited.put(voter, answer.reason());
        }

        @Override
        public Runnable neverInitialised(ProbeAnswer.NeverInitialised answer) {
            if (answer.word().isEmpty()) {
                return () -> awaited.put(voter, "was not started with --bootstrap");
            }
            if (words.contains(answer.word())) {
                return () -> refusals.add(
                        voter + " has the same founding word as another node: a state directory was copied;"
                                + " give every node an empty one of its own");
            }
            return () -> {
                words.add(answer.word());
                rivals.add(voter, answer.claimant(), "");
                answer.claims().forEach(rivals::add);
                waitingForThis += haveReachedThis(answer.claims()) ? 1 : 0;
                if (!answer.claimant().isEmpty() && !haveReachedThis(answer.claims())) {
                    unmet.put(voter, "has not reached this agent yet, where " + own.node() + " should answer");
                }
            };
        }

        /** By the address of its node: a second machine of the same name has another one. */
        private boolean haveReachedThis(List<Claim> claims) {
            return claims.stream()
                    .anyMatch(claim -> claim.isReached()
                            && claim.node().equals(own.node())
                            && claim.claimant().equals(ownClaimant));
        }

        @Override
        public Runnable initialised(ProbeAnswer.Initialised answer) {
            if (answer.foundedWith().contains(own.word())) {
                return () -> {
                    foundings.add(answer.foundedWith());
                    pasts.put(voter, answer.past());
                    wasThere |= haveReachedThis(answer.claims());
                    waitingForThis += answer.waits() && haveReachedThis(answer.late()) ? 1 : 0;
                };
            }
            return () ->
                    refusals.add(voter + " has been initialised already, in a founding that this node had no part in: "
                            + Founding.NEVER_A_SECOND
                            + ". If this node lost its disks, or is new, take it in as a new member instead of"
                            + " starting it with --bootstrap");
        }

        @Override
        public Runnable foreign(ProbeAnswer.Foreign answer) {
            return () ->
                    refusals.add("at the address of " + voter + " answers node '" + answer.node() + "' of cluster '"
                            + answer.cluster() + "': the cluster's name and peers must be the same on every node");
        }
    }
}
