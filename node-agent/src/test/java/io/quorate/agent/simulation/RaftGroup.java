package io.quorate.agent.simulation;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Simulates the Raft log without modeling Raft's messages. The log is linearizable. A leader can fail and lose either
 * its pending proposals or only the responses, and members learn of committed entries with a delay.
 */
final class RaftGroup {
    private static final long TICK = 100 * Dice.MS;
    private static final double ELECTION_MIN = 700;
    private static final double ELECTION_MAX = 1200;
    private static final double SURVIVES = 0.5;
    private static final double LOST_ANSWER = 0.01;

    private final Events events;
    private final Network network;
    private final Dice dice;
    private final Parts parts;
    private final Map<NodeId, RaftMember> members = new TreeMap<>();
    private final List<AppliedState> states = new ArrayList<>(List.of(new AppliedState(0, ClusterState.EMPTY)));
    private final List<ProposalOutcome> outcomes = new ArrayList<>();
    private final List<Entry> pending = new ArrayList<>();
    private Optional<NodeId> leader = Optional.empty();
    private Set<NodeId> listeners = Set.of();
    private boolean hasForked;
    private long term;
    private long leaderless;
    private long electionDue;
    private Consumer<ClusterCommand> committed = command -> {};

    RaftGroup(Events events, Network network, Dice dice, Parts parts) {
        this.parts = parts;
        this.events = events;
        this.network = network;
        this.dice = dice;
        this.electionDue = dice.millis(ELECTION_MIN, ELECTION_MAX);
        events.after(TICK, this::tick);
    }

    /**
     * A proposal that a leader has received and that is not decided yet.
     *
     * @param mayBeReplicated true if the leader could reach other members when it received the proposal
     */
    private record Entry(
            NodeId leader,
            long term,
            ClusterCommand command,
            boolean mayBeReplicated,
            Consumer<ProposalOutcome> answer) {}

    /**
     * Adds a member to the group.
     *
     * @param isUp returns true while the member's process is running
     */
    RaftMember join(NodeId node, BooleanSupplier isUp) {
        RaftMember member = new RaftMember(this, node, isUp);
        members.put(node, member);
        return member;
    }

    /** Returns the latest committed state, whether or not any member has learned of it. */
    ClusterState newest() {
        return states.getLast().state();
    }

    void setListeners(Set<NodeId> nodes) {
        listeners = nodes;
    }

    void onCommit(Consumer<ClusterCommand> listener) {
        committed = listener;
    }

    Optional<NodeId> leader() {
        return leader;
    }

    /** Removes the current leader, as if it had stepped down or been deposed. */
    void depose() {
        leader = Optional.empty();
        leaderless = 0;
        electionDue = dice.millis(0, ELECTION_MAX);
    }

    /**
     * Continues the log from an earlier state, as a majority does that has forgotten the later entries. The index keeps
     * growing, so that a member which has applied those entries takes the leader's state when it returns.
     */
    void forkAt(ClusterState earlier) {
        hasForked = true;
        pending.clear();
        depose();
        states.add(new AppliedState(states.size(), earlier));
    }

    boolean hasForked() {
        return hasForked;
    }

    /** Transfers leadership. Returns true if the target could take over. */
    boolean transfer(NodeId from, NodeId to) {
        boolean moves = leads(from, term) && members.containsKey(to) && hasMajority(to);
        if (moves) {
            elect(to);
        }
        return moves;
    }

    /** Proposes a command at a member that believes it is the leader. */
    void propose(NodeId at, long inTerm, ClusterCommand command, Consumer<ProposalOutcome> answer) {
        boolean mayBeReplicated = leads(at, inTerm) && hasMajority(at);
        Entry entry = new Entry(at, inTerm, command, mayBeReplicated, answer);
        pending.add(entry);
        events.after(
                dice.usuallyMillis(1, 8)
                        + Math.max(2 * network.delayOf(at), member(at).flushNanos()),
                () -> tryCommit(entry));
    }

    private void tryCommit(Entry entry) {
        if (!pending.contains(entry)) {
            return;
        }
        if (leads(entry.leader(), entry.term()) && hasMajority(entry.leader())) {
            pending.remove(entry);
            commit(entry);
        } else if (term > entry.term()) {
            pending.remove(entry);
            entry.answer().accept(new ProposalOutcome.Unknown("leadership was lost"));
        } else {
            events.after(TICK, () -> tryCommit(entry));
        }
    }

    /**
     * Commits the former leader's entries that reached a majority before any other entry. The proposers do not learn
     * the outcome.
     */
    private void inherit() {
        for (Entry entry : List.copyOf(pending)) {
            pending.remove(entry);
            if (entry.mayBeReplicated() && dice.happens(SURVIVES)) {
                append(entry.command());
            }
            entry.answer().accept(new ProposalOutcome.Unknown("leadership was lost"));
        }
    }

    private void commit(Entry entry) {
        ProposalOutcome outcome = append(entry.command());
        deliver(member(entry.leader()));
        if (dice.happens(LOST_ANSWER)) {
            entry.answer().accept(new ProposalOutcome.Unknown("the answer was lost"));
        } else {
            entry.answer().accept(outcome);
        }
    }

    private ProposalOutcome append(ClusterCommand command) {
        AppliedState before = states.getLast();
        Transition transition = parts.apply(before.state(), command);
        if (transition.breaksInvariant()) {
            throw new Violation("the state machine breaks an invariant: " + transition.rejection());
        }
        long index = before.index() + 1;
        states.add(new AppliedState(index, transition.state()));
        ProposalOutcome outcome = transition
                .rejection()
                .<ProposalOutcome>map(reason -> new ProposalOutcome.Rejected(index, reason))
                .orElseGet(() -> new ProposalOutcome.Applied(index));
        outcomes.add(outcome);
        if (outcome.isApplied()) {
            committed.accept(command);
        }
        members.values().forEach(this::deliverSoon);
        return outcome;
    }

    private void deliverSoon(RaftMember member) {
        events.after(dice.usuallyMillis(1, 15), () -> deliver(member));
    }

    /** Delivers all committed entries to the member if it is reachable. */
    private void deliver(RaftMember member) {
        if (member.isUp()
                && leader.filter(from -> network.isOpenBothWays(from, member.id()))
                        .isPresent()) {
            member.onApplied(states.getLast());
        }
    }

    /** Sends heartbeats, and starts an election when they are missing. */
    private void tick() {
        if (leader.isPresent() && member(leader.get()).isUp() && hasMajority(leader.get())) {
            leaderless = 0;
            members.values().stream().filter(this::hearsLeader).forEach(member -> {
                member.onLeaderContact(term, leader);
                deliver(member);
            });
        } else {
            leaderless += TICK;
            if (leaderless >= electionDue) {
                electLeader();
            }
        }
        members.values().stream().filter(member -> !hearsLeader(member)).forEach(member -> member.onSilence(TICK));
        events.after(TICK, this::tick);
    }

    private boolean hearsLeader(RaftMember member) {
        return leader.filter(from -> member(from).isUp() && network.isOpenBothWays(from, member.id()))
                .isPresent();
    }

    private void electLeader() {
        electionDue = dice.millis(ELECTION_MIN, ELECTION_MAX);
        leaderless = 0;
        leader = Optional.empty();
        List<NodeId> candidates = members.keySet().stream()
                .filter(this::hasMajority)
                // The votes must arrive within the election timeout.
                .filter(node -> 2 * network.delayOf(node) < ELECTION_MAX * Dice.MS)
                .toList();
        if (!candidates.isEmpty()) {
            elect(dice.oneOf(candidates));
        }
    }

    private void elect(NodeId node) {
        term++;
        leader = Optional.of(node);
        leaderless = 0;
        inherit();
        members.values().stream().filter(this::hearsLeader).forEach(member -> {
            member.onApplied(states.getLast());
            member.onLeaderContact(term, leader);
        });
    }

    private boolean leads(NodeId node, long inTerm) {
        return term == inTerm
                && leader.equals(Optional.of(node))
                && member(node).isUp();
    }

    /** Returns true if the node is up and can reach a majority of running members, including itself. */
    private boolean hasMajority(NodeId node) {
        long reached = members.values().stream()
                .filter(member -> member.isUp() && !listeners.contains(member.id()))
                .filter(member -> network.isOpenBothWays(node, member.id()))
                .count();
        return member(node).isUp() && !listeners.contains(node) && reached * 2 > members.size() - listeners.size();
    }

    RaftMember member(NodeId node) {
        return Optional.ofNullable(members.get(node)).orElseThrow();
    }

    @Override
    public String toString() {
        return "term " + term + ", leader " + leader.map(NodeId::name).orElse("(none)") + ", " + (states.size() - 1)
                + " entries, " + pending.size() + " pending";
    }
}
