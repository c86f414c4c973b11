package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand.EstablishEpoch;
import io.quorate.consensus.command.ClusterCommand.RecordSync;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Applies the commands that change the synchronous replication record, which defines whose promises an election needs.
 * Only the current lease holder can change the record, and only for its own epoch.
 */
final class SyncTransitions {
    private SyncTransitions() {}

    /**
     * Establishes the epoch with V = S and q = |S| - k + 1 (see {@link SyncReplication}), and drops the unreported
     * timeline reservations of older epochs. The node must hold the lease in this epoch and must have been promoted in
     * it (NOT_ESTABLISHED). The standbys must be other data members (UNKNOWN_MEMBER, NOT_A_DATA_MEMBER) that are
     * eligible as synchronous standbys, and the number of acknowledgements must match the durability mode
     * (QUORUM_NOT_SAFE). Repeating the command changes nothing; establishing the epoch with different values is
     * rejected (NOT_ESTABLISHED). The command must name the desired policy (POLICY_CHANGED).
     */
    static Transition establish(ClusterState state, EstablishEpoch command) {
        Optional<Rejection> refusal = CommandPreconditions.holdsLease(state, command.holder(), command.epoch())
                .or(() -> isPromoted(state, command.epoch()))
                .or(() -> PolicyTransitions.isDesired(state, command.policy()))
                .or(() -> areOtherDataMembers(state, command.holder(), command.standbys()))
                .or(() -> isEnough(state, command));
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        SyncReplication next = SyncReplication.established(
                command.epoch(),
                command.holder(),
                command.incarnation(),
                command.standbys(),
                command.acknowledgements());
        if (state.established().isEmpty()) {
            Optional<Rejection> unwanted =
                    canAllBeSynchronous(state, command.standbys().keySet());
            if (unwanted.isPresent()) {
                return CommandPreconditions.refused(state, unwanted.get());
            }
            return Transition.applied(state.change()
                    .sync(Optional.of(next))
                    .unreported(since(command.epoch(), state.unreported()))
                    .build());
        }
        return state.established().get().equals(next)
                ? Transition.applied(state)
                : Transition.rejected(
                        state,
                        Code.NOT_ESTABLISHED,
                        "epoch " + command.epoch() + " has already been established with different values");
    }

    /**
     * Records the new members (V) and number of promises (q) as the next revision. The node must hold the lease in this
     * epoch, the epoch must be established (NOT_ESTABLISHED), and the command must name the latest revision
     * (RECORDED_MEANWHILE). The members must be other data members (UNKNOWN_MEMBER, NOT_A_DATA_MEMBER).
     *
     * <p>The command is rejected with QUORUM_NOT_SAFE if a new member is not eligible as a synchronous standby, if a
     * member is recorded with a different incarnation (it must be removed first), or if the standbys that PostgreSQL
     * waits for do not intersect both the current and the new election quorum.
     */
    static Transition record(ClusterState state, RecordSync command) {
        Optional<Rejection> refusal = CommandPreconditions.holdsLease(state, command.holder(), command.epoch())
                .or(() -> isEstablished(state, command.epoch()))
                .or(() -> isLatest(state, command.revision()))
                .or(() -> areOtherDataMembers(state, command.holder(), command.members()))
                .or(() -> canAllBeSynchronous(
                        state, addedMembers(state, command.members().keySet())))
                .or(() -> quorumsIntersect(state, command));
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        return Transition.applied(state.change()
                .sync(Optional.of(state.established().orElseThrow().changed(command.members(), command.promises())))
                .build());
    }

    /**
     * Returns the reservations of the given epoch and later ones. Every node whose promise counts from now on has WAL
     * of this epoch, so the ranking of older timelines no longer matters.
     */
    private static List<ReservedTimeline> since(Epoch epoch, List<ReservedTimeline> reserved) {
        return reserved.stream()
                .filter(each -> each.epoch().compareTo(epoch) >= 0)
                .toList();
    }

    private static Optional<Rejection> isPromoted(ClusterState state, Epoch epoch) {
        return state.primary().isPresent()
                ? Optional.empty()
                : CommandPreconditions.refuse(Code.NOT_ESTABLISHED, "no promotion of epoch " + epoch + " is recorded");
    }

    static Optional<Rejection> isEstablished(ClusterState state, Epoch epoch) {
        return state.established().isPresent()
                ? Optional.empty()
                : CommandPreconditions.refuse(Code.NOT_ESTABLISHED, "epoch " + epoch + " is not established");
    }

    static Optional<Rejection> isLatest(ClusterState state, long revision) {
        long latest = state.established().orElseThrow().revision();
        return revision == latest
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.RECORDED_MEANWHILE,
                        "the synchronous replication record has revision " + latest + ", but the command expected "
                                + revision);
    }

    private static Optional<Rejection> areOtherDataMembers(
            ClusterState state, NodeId holder, Map<NodeId, Incarnation> standbys) {
        if (standbys.containsKey(holder)) {
            return CommandPreconditions.refuse(Code.QUORUM_NOT_SAFE, holder + " cannot be its own standby");
        }
        return standbys.keySet().stream()
                .flatMap(node -> CommandPreconditions.isDataMember(state, node).stream())
                .findFirst();
    }

    private static Set<NodeId> addedMembers(ClusterState state, Set<NodeId> members) {
        Set<NodeId> addedMembers = new TreeSet<>(members);
        addedMembers.removeAll(state.established().orElseThrow().members().keySet());
        return addedMembers;
    }

    /**
     * Checks that all given standbys are eligible as synchronous standbys. An operator must be able to trust a report
     * that the cluster does not rely on a node.
     */
    private static Optional<Rejection> canAllBeSynchronous(ClusterState state, Set<NodeId> standbys) {
        return standbys.stream()
                .filter(node ->
                        !Objects.requireNonNull(state.members().get(node)).canBeSynchronous())
                .findFirst()
                .map(node -> new Rejection(Code.QUORUM_NOT_SAFE, node + " is not eligible as a synchronous standby"));
    }

    /**
     * Checks that the number of acknowledgements matches the durability mode. QUORUM allows fewer standbys than
     * configured, or none at all, but STRICT does not.
     */
    private static Optional<Rejection> isEnough(ClusterState state, EstablishEpoch command) {
        Durability durability = state.settings().durability();
        int configured = state.settings().acknowledgements();
        int available = command.standbys().size();
        int expected = switch (durability) {
            case ASYNC -> 0;
            case QUORUM -> Math.min(configured, available);
            case STRICT -> configured;
        };
        boolean hasEnoughStandbys = expected <= available;
        boolean namesStandbysWithoutWaiting = expected == 0 && available > 0;
        return command.acknowledgements() == expected && hasEnoughStandbys && !namesStandbysWithoutWaiting
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.QUORUM_NOT_SAFE,
                        command.acknowledgements() + " acknowledgements from "
                                + command.standbys().keySet() + " do not satisfy durability " + durability + " with "
                                + configured + " configured acknowledgements");
    }

    private static Optional<Rejection> quorumsIntersect(ClusterState state, RecordSync command) {
        int size = command.members().size();
        boolean isQuorum = size == 0 ? command.promises() == 0 : command.promises() >= 1 && command.promises() <= size;
        if (!isQuorum) {
            return CommandPreconditions.refuse(
                    Code.QUORUM_NOT_SAFE,
                    "invalid election quorum: " + command.promises() + " promises from " + size + " members");
        }
        SyncReplication recorded = state.established().orElseThrow();
        for (Map.Entry<NodeId, Incarnation> member : command.members().entrySet()) {
            Incarnation before = recorded.members().get(member.getKey());
            if (before != null && !before.equals(member.getValue())) {
                return CommandPreconditions.refuse(
                        Code.QUORUM_NOT_SAFE,
                        member.getKey() + " is recorded with incarnation " + before
                                + " and must be removed from the synchronous replication record before it is added with incarnation "
                                + member.getValue());
            }
        }
        return isSafe(recorded, recorded.changed(command.members(), command.promises()), command.inEffect());
    }

    private static Optional<Rejection> isSafe(SyncReplication recorded, SyncReplication next, SyncSet inEffect) {
        return recorded.isSafeWith(inEffect) && next.isSafeWith(inEffect)
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.QUORUM_NOT_SAFE,
                        "the commit quorum (" + inEffect + ") does not intersect both the new election quorum ("
                                + next.promises() + " of " + next.members().keySet() + ") and the recorded one ("
                                + recorded.promises() + " of "
                                + recorded.members().keySet() + ")");
    }
}
