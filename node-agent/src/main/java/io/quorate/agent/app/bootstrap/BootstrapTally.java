package io.quorate.agent.app.bootstrap;

import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Collects the probe responses of the other voters, and decides from them whether this node may bootstrap the cluster.
 */
final class BootstrapTally {
    private final BootstrapRecord own;
    private final String ownClaimant;
    private final DuplicateNodes duplicates = new DuplicateNodes();
    private final List<String> refusals = new ArrayList<>();
    private final Set<Set<String>> bootstraps = new HashSet<>();
    private final SortedMap<NodeId, String> awaited = new TreeMap<>();
    /** The voters that have responded, but have not reached this agent at its node's address. */
    private final SortedMap<NodeId, String> notReachedBy = new TreeMap<>();

    private final SortedSet<String> tokens = new TreeSet<>();
    private final SortedMap<NodeId, ParticipationState> participation = new TreeMap<>();
    private boolean wasPresentAtBootstrap;
    private int waitingForThis;
    private int voters = 1;

    /**
     * Creates an empty tally.
     *
     * @param own the record with this node's bootstrap token
     * @param ownClaimant the random ID of this process
     * @param claims the other waiting processes that this process has seen
     */
    BootstrapTally(BootstrapRecord own, String ownClaimant, List<BootstrapClaim> claims) {
        this.own = own;
        this.ownClaimant = ownClaimant;
        tokens.add(own.token());
        duplicates.add(own.node(), ownClaimant, "");
        claims.forEach(duplicates::add);
    }

    void count(NodeId voter, ProbeAnswer answer) {
        voters++;
        answer.accept(new Counter(voter)).run();
    }

    /**
     * Returns the decision. A refusal takes precedence over missing responses. So does a completed bootstrap that
     * includes this node, because a node that completed it had responses from all voters, including this one.
     */
    BootstrapDecision decide() {
        if (!refusals.isEmpty()) {
            return new BootstrapDecision.Refuse(String.join("; ", refusals));
        }
        if (!bootstraps.isEmpty()) {
            return joinBootstrap();
        }
        awaited.putAll(notReachedBy);
        SortedSet<String> conflicts = duplicates.messages();
        return awaited.isEmpty() && conflicts.isEmpty()
                ? new BootstrapDecision.Bootstrap(tokens)
                : new BootstrapDecision.Await(awaited, conflicts);
    }

    private BootstrapDecision joinBootstrap() {
        if (bootstraps.size() > 1) {
            return new BootstrapDecision.Refuse(
                    "the other nodes were initialised by different bootstraps: empty the state, Raft and data directories of the nodes that do not belong to the cluster, and add them as new members");
        }
        Set<String> voterTokens = bootstraps.iterator().next();
        if (voterTokens.size() != voters) {
            return new BootstrapDecision.Refuse("the cluster was created with " + voterTokens.size()
                    + " voters, but peers in this node's configuration lists " + voters
                    + ": peers must be the same on every node");
        }
        return wasPresentAtBootstrap
                        || (!participation.containsValue(ParticipationState.POSSIBLE) && isVoteImpossible())
                ? new BootstrapDecision.Bootstrap(new TreeSet<>(voterTokens))
                : joinLate(voterTokens);
    }

    /**
     * Returns true if so many voters are waiting for this agent, and have never voted, that the rest cannot form a
     * majority even with this node. Any vote that this node's disk has lost then had no effect.
     */
    private boolean isVoteImpossible() {
        return 2 * (voters - waitingForThis) <= voters;
    }

    /**
     * Decides for a process that was not running when the other nodes bootstrapped. Either the agent restarted at that
     * moment, or the disk is an older copy that lacks the votes cast since.
     */
    private BootstrapDecision joinLate(Set<String> voterTokens) {
        if (participation.containsValue(ParticipationState.POSSIBLE)) {
            return new BootstrapDecision.Refuse("cluster " + own.cluster() + " already exists, and " + own.node()
                    + " may have voted in it: this machine's disks predate the bootstrap, or its first start is too late. Run 'clusterctl member replace "
                    + own.node() + "' to add the node again, then 'clusterctl member invite " + own.node()
                    + "' to print its join command");
        }
        // Whatever the node's history, a second machine with the same name must wait, because it is not reachable at
        // the node's address.
        SortedMap<NodeId, String> unsure = new TreeMap<>(notReachedBy);
        boolean isKnown = participation.containsValue(ParticipationState.NEVER) || isCommitImpossible();
        participation.forEach((voter, past) -> {
            if (past != ParticipationState.NOT_TOLD && !isKnown) {
                unsure.put(
                        voter,
                        "cannot determine yet whether " + own.node() + " has already taken part in the Raft group");
            }
        });
        return unsure.isEmpty()
                ? new BootstrapDecision.Bootstrap(new TreeSet<>(voterTokens))
                : new BootstrapDecision.Await(unsure, new TreeSet<>());
    }

    /**
     * Returns true if no majority can have committed anything, because every majority includes another node, which
     * would have stored it. The initialised nodes are then too few to elect a leader that could know more. They are
     * waiting for this node, so it must not wait for them.
     */
    private boolean isCommitImpossible() {
        return awaited.isEmpty()
                && 2 * participation.size() <= voters
                && participation.values().stream()
                        .allMatch(past ->
                                past == ParticipationState.NOTHING_STORED || past == ParticipationState.NOT_TOLD);
    }

    /** Adds each kind of response to the tally. */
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
            if (answer.token().isEmpty()) {
                return () -> awaited.put(voter, "was not started with --bootstrap");
            }
            if (tokens.contains(answer.token())) {
                return () -> refusals.add(
                        voter
                                + " has the same bootstrap token as another node, so a state directory was copied: give every node its own empty state directory");
            }
            return () -> {
                tokens.add(answer.token());
                duplicates.add(voter, answer.claimant(), "");
                answer.claims().forEach(duplicates::add);
                waitingForThis += haveReachedThis(answer.claims()) ? 1 : 0;
                if (!answer.claimant().isEmpty() && !haveReachedThis(answer.claims())) {
                    notReachedBy.put(voter, "has not reached this agent at the address of " + own.node() + " yet");
                }
            };
        }

        /**
         * Returns true if the claims show that this process was reached at its node's address. A second machine with
         * the same name has a different address.
         */
        private boolean haveReachedThis(List<BootstrapClaim> claims) {
            return claims.stream()
                    .anyMatch(claim -> claim.isReached()
                            && claim.node().equals(own.node())
                            && claim.claimant().equals(ownClaimant));
        }

        @Override
        public Runnable initialised(ProbeAnswer.Initialised answer) {
            if (answer.voterTokens().contains(own.token())) {
                return () -> {
                    bootstraps.add(answer.voterTokens());
                    participation.put(voter, answer.participation());
                    wasPresentAtBootstrap |= haveReachedThis(answer.claims());
                    waitingForThis += answer.waits() && haveReachedThis(answer.late()) ? 1 : 0;
                };
            }
            return () -> refusals.add(
                    voter
                            + " is already initialised by a bootstrap that did not include this node, so the start is refused; "
                            + BootstrapRules.SECOND_CLUSTER_NOTE
                            + ". If this node lost its disks or is new, add it as a new member instead of starting it with --bootstrap");
        }

        @Override
        public Runnable foreign(ProbeAnswer.Foreign answer) {
            return () ->
                    refusals.add("the address of " + voter + " is used by node '" + answer.node() + "' of cluster '"
                            + answer.cluster() + "': the cluster name and peers must be the same on every node");
        }
    }
}
