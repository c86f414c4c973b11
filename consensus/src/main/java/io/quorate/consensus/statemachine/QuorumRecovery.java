package io.quorate.consensus.statemachine;

import io.quorate.common.LegacyText;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PauseState;
import io.quorate.consensus.model.Placement;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.Vacancy;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Computes the state with which a cluster continues after a majority of its voters is permanently lost. The state comes
 * from the Raft log of one survivor, without the lost members. This class has no side effects.
 *
 * <p>That log may lack the last entries that the lost majority committed, so anything that such entries could have
 * changed is reset to a safe value. The epoch moves past every epoch that they could have granted, and the timeline
 * past those that they could have reserved ({@link #TIMELINE_GAP}). The lease ends. The synchronous replication record
 * is dropped, so the next election needs the promises of all survivors.
 */
public final class QuorumRecovery {
    /**
     * The number of promotions that may be missing from the survivor's Raft log. WAL on the timeline of such a
     * promotion ranks above all WAL that the log knows, in the order of the timeline IDs.
     */
    public static final int TIMELINE_GAP = 100;

    private QuorumRecovery() {}

    /**
     * Returns the initial state of the recovered cluster.
     *
     * @param last the state according to the survivor's Raft log
     * @param lost the members that are permanently lost
     * @throws IllegalArgumentException with the reason, if the state cannot be recovered or {@code lost} is invalid
     */
    public static ClusterState recovered(ClusterState last, Set<NodeId> lost, String requestedBy) {
        return recovered(last, lost, Map.of(), requestedBy);
    }

    /**
     * Returns the initial state of a recovered cluster in which survivors have new addresses. No majority needs to be lost then,
     * because the members can no longer reach each other. If no member is lost, the first election compares the WAL of all
     * nodes and so keeps every acknowledged write.
     *
     * @param moved the survivors with new addresses, as returned by {@link Member#movedTo}
     * @throws IllegalArgumentException with the reason, if the state cannot be recovered or an argument is invalid
     */
    public static ClusterState recovered(
            ClusterState last, Set<NodeId> lost, Map<NodeId, Member> moved, String requestedBy) {
        return recovered(last, lost, Set.of(), moved, requestedBy);
    }

    /** Also accepts survivors whose Raft logs are damaged. They keep their data, but cannot help to form a majority. */
    public static ClusterState recovered(
            ClusterState last, Set<NodeId> lost, Set<NodeId> damaged, Map<NodeId, Member> moved, String requestedBy) {
        Set<NodeId> absent = new TreeSet<>(lost);
        absent.addAll(damaged);
        requireRecoverable(last);
        require(
                moved.isEmpty() || last.formatVersion() >= ClusterCommand.RECONFIGURATION_FORMAT,
                "changing addresses requires Raft log format " + ClusterCommand.RECONFIGURATION_FORMAT
                        + ", but the cluster uses format " + last.formatVersion()
                        + ": upgrade all agents, and run them at their old addresses first");
        moved.keySet().forEach(node -> require(!lost.contains(node), node + " cannot be both lost and moved"));
        absent.forEach(node -> require(
                last.members().containsKey(node),
                node + " is not a cluster member; the members are "
                        + last.members().keySet()));
        // The first election after a recovery waits for every survivor, and none can be removed before it, even with a
        // quorum.
        boolean blocksElection = !lost.isEmpty() && last.hasJustBeenRecovered();
        boolean cannotRepair = !damaged.isEmpty() && last.formatVersion() < ClusterCommand.REPAIR_FORMAT;
        require(
                !moved.isEmpty()
                        || blocksElection
                        || cannotRepair
                        || !last.layout().hasMajority(node -> !absent.contains(node)),
                (damaged.isEmpty() ? "the lost members " : "the lost or damaged members ") + absent
                        + " are not a majority of "
                        + last.layout().voters()
                        + ", so the remaining members still have a quorum (a member that never joined must be listed as lost too)");
        List<Member> survivors = last.members().values().stream()
                .filter(member -> !lost.contains(member.id()))
                .map(member -> moved.getOrDefault(member.id(), member))
                // Raft incarnations start again at 1 in each Raft group.
                .map(member -> member.withRaftIncarnation(Member.FIRST_INCARNATION))
                .toList();
        require(survivors.stream().anyMatch(Member::isData), "no surviving member runs PostgreSQL");
        if (survivors.stream().noneMatch(Member::isPromotable)) {
            // The read replicas have the last copies. They keep priority 0, so only a forced failover promotes one.
            survivors = survivors.stream()
                    .map(member -> member.withPlacement(
                            Placement.DEFAULT.withSite(member.placement().site())))
                    .toList();
        }
        if (!moved.isEmpty()) {
            requireDistinctAddresses(survivors);
        }
        Epoch epoch = last.lastEpoch().afterRecovery();
        // The lost majority may have completed a demotion, after which the source may have been promoted.
        ClusterState base = last.isDemoting() ? SourceTransitions.demoted(last, Optional.empty()) : last;
        return base.change()
                // It may also have promoted this cluster again, so the shutdown checkpoint proves nothing any more.
                .standby(base.standby()
                        .map(known -> new StandbyCluster(
                                known.phase(), known.source(), known.since(), known.upstream(), Optional.empty())))
                .members(Layout.of(survivors).withoutMissingUpstreams())
                .departed(departed(last, lost))
                .lastRaftIncarnation(Member.FIRST_INCARNATION)
                .lease(Optional.empty())
                .lastEpoch(epoch)
                .lastTimeline(Optional.of(new ReservedTimeline(epoch, beyondGap(last))))
                .unreported(unreported(last))
                .acknowledgements(
                        absent.isEmpty()
                                ? base.acknowledgements()
                                : AcknowledgementTransitions.without(AcknowledgementTransitions.abandoned(last), lost))
                .sync(Optional.empty())
                .pause(new PauseState(
                        PauseState.Kind.RUNNING,
                        last.pause().resumeNumber(),
                        last.pause().requestedBy()))
                .switchover(Optional.empty())
                .schedule(last.schedule().afterQuorumRecovery())
                .vacancy(
                        base.isFollowing()
                                ? Optional.empty()
                                : Optional.of(vacancy(last, epoch, reason(lost, damaged) + requestedBy)))
                // The command that carries this state must fit into one Raft log entry. Keep only the count of the
                // events, and only the current version of the settings.
                .decisions(new DecisionLog(last.decisions().count(), List.of()))
                .settingsVersions(last.settingsVersions().isEmpty() ? List.of() : List.of(last.postgresSettings()))
                .build();
    }

    /** Returns true if the recovery that produced this initial state only changes addresses. */
    public static boolean keepsAllMembers(ClusterState recovered) {
        return recovered
                .vacancy()
                .filter(vacancy -> vacancy.fields().has(Flag.ADDRESSES_CHANGED))
                .isPresent();
    }

    private static void requireDistinctAddresses(List<Member> members) {
        Map<String, NodeId> users = new HashMap<>();
        for (Member member : members) {
            for (String address : member.addresses()) {
                NodeId other = users.put(address, member.id());
                require(
                        other == null,
                        "address " + address + " would be used by both " + other + " and " + member.id());
            }
        }
    }

    private static void requireRecoverable(ClusterState last) {
        require(last.isBootstrapped(), "this node's Raft log does not contain a cluster");
        require(
                last.systemIdentifier().isPresent() && last.lastTimeline().isPresent(),
                "this node's Raft log does not record any primary, so the cluster's data cannot be identified");
        last.release()
                .ifPresent(
                        release -> require(
                                false,
                                release.requestedBy() + " has detached this cluster with the data of "
                                        + release.holder()
                                        + ", which may be writable. Continue with that data, or with the data of another node if it is permanently lost. Run 'quorate-agent detach-data' on that node to remove any remaining fence"));
    }

    /** Checks the invariants of a recovered state, and returns a description of each violation. */
    static List<String> violations(ClusterState recovered) {
        Invariants.Violations violations = new Invariants.Violations();
        violations.addUnless(recovered.isBootstrapped(), "the cluster has no name");
        violations.addUnless(
                recovered.recovery() > 0, "epoch " + recovered.lastEpoch() + " does not belong to a quorum recovery");
        violations.addUnless(recovered.systemIdentifier().isPresent(), "the system identifier is missing");
        violations.addUnless(recovered.lease().isEmpty(), "the recovered state has a lease holder");
        violations.addUnless(
                recovered.sync().isEmpty(),
                "the recovered state has a synchronous replication record, so an election would not need all survivors");
        violations.addUnless(recovered.release().isEmpty(), "the cluster was detached");
        violations.addUnless(recovered.switchover().isEmpty(), "a switchover is pending");
        violations.addUnless(recovered.pause().kind() == PauseState.Kind.RUNNING, "the cluster is paused");
        violations.addUnless(
                recovered
                        .lastTimeline()
                        .filter(last -> last.epoch().equals(recovered.lastEpoch()))
                        .isPresent(),
                "the timelines that the lost majority may have used are not reserved");
        violations.addUnless(
                recovered.unreported().stream().allMatch(each -> each.epoch().compareTo(recovered.lastEpoch()) < 0),
                "a timeline of the lost majority has an epoch that is not older than this recovery");
        return violations.messages();
    }

    /**
     * Returns the removed members, including the lost ones. A lost member can later rejoin under its name only with its
     * previous addresses.
     */
    private static List<Member> departed(ClusterState last, Set<NodeId> lost) {
        List<Member> departed = new ArrayList<>(last.departed());
        last.members().values().stream()
                .filter(member -> lost.contains(member.id()))
                .forEach(departed::add);
        return departed;
    }

    private static Timeline beyondGap(ClusterState last) {
        return new Timeline(last.lastTimeline().orElseThrow().timeline().number() + TIMELINE_GAP);
    }

    /**
     * Returns the unreported reservations, plus the timelines that the lost majority may have used. Each of those is
     * assigned to an epoch after the known ones.
     */
    private static List<ReservedTimeline> unreported(ClusterState last) {
        List<ReservedTimeline> all = new ArrayList<>(last.unreported());
        long newest = last.lastTimeline().orElseThrow().timeline().number();
        for (int i = 1; i < TIMELINE_GAP; i++) {
            all.add(new ReservedTimeline(new Epoch(last.lastEpoch().number() + i), new Timeline(newest + i)));
        }
        return all.subList(Math.max(0, all.size() - ClusterState.MAX_HISTORY), all.size());
    }

    private static Vacancy vacancy(ClusterState last, Epoch epoch, String reason) {
        NodeId lastHolder = last.lease()
                .map(Lease::holder)
                .or(() -> last.vacancy().map(Vacancy::lastHolder))
                .orElseThrow();
        Optional<WalPosition> position = last.lease().isPresent()
                ? last.lease().flatMap(Lease::position)
                : last.vacancy().flatMap(Vacancy::position);
        return new Vacancy(epoch, lastHolder, false, position, false, reason, Optional.empty(), Optional.empty());
    }

    private static String reason(Set<NodeId> lost, Set<NodeId> damaged) {
        if (lost.isEmpty() && damaged.isEmpty()) {
            return LegacyText.ADDRESSES_CHANGED_BY;
        }
        return "the quorum was recovered without "
                + (lost.isEmpty() ? "the Raft logs of " + new TreeSet<>(damaged) : new TreeSet<>(lost)) + " by ";
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
