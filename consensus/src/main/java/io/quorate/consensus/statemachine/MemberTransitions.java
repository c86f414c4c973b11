package io.quorate.consensus.statemachine;

import io.quorate.common.LegacyText;
import io.quorate.consensus.command.ClusterCommand.AddMember;
import io.quorate.consensus.command.ClusterCommand.ChangeMember;
import io.quorate.consensus.command.ClusterCommand.RemoveMember;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.RepairVoter;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Applies the commands that change the cluster membership. The voters of the Raft group follow the recorded members,
 * one change at a time.
 *
 * <p>A change must never remove a node whose promise an election needs. A removed node therefore cannot be the lease
 * holder or be listed in the synchronous replication record.
 */
final class MemberTransitions {
    private MemberTransitions() {}

    /**
     * Adds a member, optionally in place of another one. There must be a primary to clone from (NO_LEASE), and a
     * replaced member must be removable (see {@link #remove}). The name and addresses must be unused, and the Raft
     * incarnation must be the next one (MEMBER_EXISTS). The name must also differ from that of a removed member on
     * another machine, whose standby could otherwise acknowledge writes on behalf of the new member. Repeating the
     * command changes nothing.
     *
     * <p>A member that replaces itself with one more move may have other addresses, because it streams under another name.
     * The revision of the synchronous replication record then increases, which rejects pending updates that rely on
     * what the old copy has confirmed. A move is refused while promises are collected for a suspicion (LEASE_IS_DOUBTED).
     */
    static Transition add(ClusterState state, AddMember command) {
        Member member = command.member();
        if (member.equals(state.members().get(member.id()))) {
            return Transition.applied(state);
        }
        Optional<Rejection> refusal = hasPrimary(state)
                .or(() -> command.inPlaceOf().flatMap(node -> mayLeave(state, node)))
                .or(() -> isNew(state, command))
                .or(() -> isMove(state, command) ? isNotSuspected(state) : Optional.empty());
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        List<Member> members = without(state, command.inPlaceOf());
        if (!command.inPlaceOf().equals(Optional.of(member.id()))) {
            members = new ArrayList<>(Layout.of(members).withoutMissingUpstreams());
        }
        members.add(member);
        return CommandPreconditions.ifLayoutWorks(
                state,
                state.change()
                        .members(members)
                        .departed(departed(state, command.inPlaceOf()))
                        .acknowledgements(AcknowledgementTransitions.without(
                                state.acknowledgements(),
                                isMove(state, command)
                                        ? List.of()
                                        : command.inPlaceOf().stream().toList()))
                        .lastRaftIncarnation(member.raftIncarnation())
                        .sync(isMove(state, command) && member.isData() ? nextRevision(state) : state.sync())
                        .build());
    }

    /** Replaces the Raft identity of a member. The damaged identity must be the current one (UNKNOWN_MEMBER). */
    static Transition repair(ClusterState state, RepairVoter command) {
        int next = state.lastRaftIncarnation() + 1;
        return command.memberIn(state)
                .filter(member -> member.raftIncarnation() == command.raftIncarnation())
                .map(member -> Transition.applied(with(state, member.repairedAs(next))
                        .change()
                        .lastRaftIncarnation(next)
                        .build()))
                .orElseGet(() -> Transition.rejected(
                        state,
                        Code.UNKNOWN_MEMBER,
                        "the cluster has no member " + command.node() + " at " + command.raftAddress()
                                + " with Raft incarnation " + command.raftIncarnation() + " and recovery number "
                                + command.recovery()));
    }

    private static boolean isMove(ClusterState state, AddMember command) {
        Member member = command.member();
        Member before = state.members().get(member.id());
        return before != null
                && command.inPlaceOf().equals(Optional.of(member.id()))
                && member.kind() == before.kind()
                && member.moves() == before.moves() + 1;
    }

    private static Optional<Rejection> isNotSuspected(ClusterState state) {
        return state.suspectedAtRenewal()
                .map(renewal -> new Rejection(Code.LEASE_IS_DOUBTED, LegacyText.SUSPECTED_IN_MEMBER_CHANGE));
    }

    private static Optional<SyncReplication> nextRevision(ClusterState state) {
        return state.established()
                .map(record -> record.changed(record.members(), record.promises()))
                .or(state::sync);
    }

    /**
     * Removes a member. The node must be a member (UNKNOWN_MEMBER). A data member must also not hold the lease
     * (LEASE_IS_HELD), not be part of a pending switchover (SWITCHOVER_PENDING), and not be needed for an election
     * (QUORUM_NOT_SAFE). The last check requires the record of an established epoch (NOT_ESTABLISHED).
     */
    static Transition remove(ClusterState state, RemoveMember command) {
        Optional<Rejection> refusal = mayLeave(state, command.node());
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        return CommandPreconditions.ifLayoutWorks(
                state,
                state.change()
                        .members(Layout.of(without(state, Optional.of(command.node())))
                                .withoutMissingUpstreams())
                        .departed(departed(state, Optional.of(command.node())))
                        .acknowledgements(
                                AcknowledgementTransitions.without(state.acknowledgements(), List.of(command.node())))
                        .build());
    }

    /**
     * Changes the properties of a member. The node must be a member (UNKNOWN_MEMBER) that runs PostgreSQL
     * (NOT_A_DATA_MEMBER), unless only its site changes. The lease holder cannot enter maintenance mode (LEASE_IS_HELD). A node that is part of a
     * pending switchover can neither enter maintenance mode nor get priority 0 (SWITCHOVER_PENDING).
     *
     * <p>Maintenance mode takes effect once the cluster no longer relies on the node
     * ({@link ClusterState#isInMaintenance}), and a grant to the node ends it. If the node's eligibility as a
     * synchronous standby changes, the revision of the synchronous replication record increases, so that updates
     * proposed before this change are rejected.
     */
    static Transition change(ClusterState state, ChangeMember command) {
        Member.Change change = command.change();
        boolean isOnlySite =
                change.site().map(Member.Change.of(change.node())::withSite).equals(Optional.of(change));
        Optional<Rejection> refusal = CommandPreconditions.isDataMember(state, change.node())
                .filter(rejection -> !isOnlySite || rejection.code() == Code.UNKNOWN_MEMBER)
                .or(() -> change.maintenance().orElse(false) ? isFree(state, change.node()) : Optional.empty())
                .or(() -> change.priority().equals(Optional.of(0))
                        ? isInSwitchover(state, change.node())
                        : Optional.empty());
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        Member member = Objects.requireNonNull(state.members().get(change.node()));
        Member changed = change.appliedTo(member);
        ClusterState next = with(state, changed);
        return CommandPreconditions.ifLayoutWorks(
                state,
                changed.canBeSynchronous() == member.canBeSynchronous()
                        ? next
                        : next.change().sync(nextRevision(state)).build());
    }

    /** Returns the state in which the given member replaces the member of the same name. */
    static ClusterState with(ClusterState state, Member changed) {
        List<Member> members = without(state, Optional.of(changed.id()));
        members.add(changed);
        return state.change().members(members).build();
    }

    private static List<Member> without(ClusterState state, Optional<NodeId> leaving) {
        return new ArrayList<>(state.members().values().stream()
                .filter(member -> !leaving.equals(Optional.of(member.id())))
                .toList());
    }

    private static List<Member> departed(ClusterState state, Optional<NodeId> leaving) {
        List<Member> departed = new ArrayList<>(state.departed());
        leaving.flatMap(node -> Optional.ofNullable(state.members().get(node))).ifPresent(departed::add);
        return departed;
    }

    private static Optional<Rejection> hasPrimary(ClusterState state) {
        return (state.lease().isPresent() || state.isFollowing())
                        && state.systemIdentifier().isPresent()
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.NO_LEASE, "there is no primary from which a new node could be cloned");
    }

    private static Optional<Rejection> mayLeave(ClusterState state, NodeId node) {
        Member member = state.members().get(node);
        if (member == null) {
            return CommandPreconditions.refuse(
                    Code.UNKNOWN_MEMBER,
                    node + " is not a cluster member; the members are "
                            + state.members().keySet());
        }
        if (!member.isPromotable()) {
            return Optional.empty();
        }
        return isFree(state, node).or(() -> isNotNeeded(state, node));
    }

    private static Optional<Rejection> isFree(ClusterState state, NodeId node) {
        if (state.lease().map(Lease::holder).equals(Optional.of(node))) {
            return CommandPreconditions.refuse(
                    Code.LEASE_IS_HELD, node + " is the primary: switch over to another node first");
        }
        return isInSwitchover(state, node);
    }

    private static Optional<Rejection> isInSwitchover(ClusterState state, NodeId node) {
        Optional<Switchover> pending = state.switchover()
                .filter(switchover ->
                        switchover.to().equals(node) || switchover.from().equals(Optional.of(node)));
        return pending.map(switchover ->
                new Rejection(Code.SWITCHOVER_PENDING, node + " is part of pending switchover " + switchover.id()));
    }

    private static Optional<Rejection> isNotNeeded(ClusterState state, NodeId node) {
        if (state.isFollowing()) {
            return state.members().values().stream()
                                    .filter(Member::isPromotable)
                                    .count()
                            > 1
                    ? Optional.empty()
                    : CommandPreconditions.refuse(Code.QUORUM_NOT_SAFE, node + " is the last voting data node");
        }
        if (state.established().isEmpty()) {
            return CommandPreconditions.refuse(
                    Code.NOT_ESTABLISHED,
                    "no primary is established in epoch " + state.lastEpoch() + ": the next election may need " + node);
        }
        return state.established().get().members().containsKey(node)
                ? CommandPreconditions.refuse(
                        Code.QUORUM_NOT_SAFE,
                        node
                                + LegacyText.IS_SYNCHRONOUS
                                + ": stop its agent and its PostgreSQL server; if they are stopped and no other standby can replace it, run 'clusterctl member set "
                                + node + " --no-sync --few-standbys'")
                : Optional.empty();
    }

    private static Optional<Rejection> isNew(ClusterState state, AddMember command) {
        Member member = command.member();
        if (member.raftIncarnation() != state.lastRaftIncarnation() + 1) {
            return CommandPreconditions.refuse(
                    Code.MEMBER_EXISTS,
                    "Raft incarnation " + member.raftIncarnation() + " of " + member.id()
                            + " is not the next one after " + state.lastRaftIncarnation());
        }
        if (!Member.isAddress(member.raftAddress()) || !Member.isAddress(member.apiAddress())) {
            return CommandPreconditions.refuse(
                    Code.TOPOLOGY_NOT_VALID,
                    "invalid value \"" + member.addresses() + "\" for the addresses of " + member.id()
                            + ": expected the form host:port");
        }
        Optional<Member> before = command.inPlaceOf().equals(Optional.of(member.id()))
                ? state.latestMember(member.id())
                : state.formerMember(member.id())
                        .filter(former -> !state.members().containsKey(member.id()));
        boolean isMove = isMove(state, command);
        if (!isMove && before.isPresent() && !before.get().addresses().equals(member.addresses())) {
            return CommandPreconditions.refuse(
                    Code.MEMBER_EXISTS,
                    "the name " + member.id() + " was used by a member with the addresses "
                            + before.get().addresses() + ": choose another name for a different machine");
        }
        for (Member other : without(state, command.inPlaceOf())) {
            if (other.id().equals(member.id())) {
                return CommandPreconditions.refuse(Code.MEMBER_EXISTS, member.id() + " is already a cluster member");
            }
            Optional<String> shared = member.addresses().stream()
                    .filter(other.addresses()::contains)
                    .findFirst();
            if (shared.isPresent()) {
                return CommandPreconditions.refuse(
                        Code.MEMBER_EXISTS, "address " + shared.get() + " is already used by " + other.id());
            }
        }
        int moves = before.map(Member::moves).orElse(0);
        return isMove || member.moves() == moves
                ? Optional.empty()
                : CommandPreconditions.refuse(
                        Code.MEMBER_EXISTS,
                        "invalid value \"" + member.moves() + "\" for the number of moves of " + member.id()
                                + ": expected " + moves);
    }
}
