package io.quorate.consensus.statemachine;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.command.Rejection;
import io.quorate.consensus.command.Rejection.Code;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.command.Transition;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.StandbyCluster.Phase;
import io.quorate.consensus.model.StateBuilder;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Applies the commands of standby clusters. A cluster that follows a source has no lease, so none of its nodes can lower its
 * fence.
 */
final class SourceTransitions {
    private SourceTransitions() {}

    /** Rejects the commands that would give a standby cluster a primary, or interfere with a demotion (NO_LEASE). */
    static Optional<Rejection> rejectIfFollowing(ClusterState state, ClusterCommand command) {
        boolean isFailover = command instanceof ClusterCommand.GrantLease
                || (command instanceof ClusterCommand.BeginSwitchover begin
                        && begin.kind() == Switchover.Kind.FAILOVER);
        boolean isNewReplacement = command instanceof ClusterCommand.ReplaceDatabase replace
                && !state.lastReplacement().equals(Optional.of(replace.replacement()));
        boolean needsPrimary = isFailover
                || command instanceof ClusterCommand.BeginSwitchover
                || command instanceof ClusterCommand.ReleaseCluster
                || isNewReplacement;
        boolean interferesWithDemotion = state.isDemoting() && !isFailover;
        return needsPrimary && (state.isFollowing() || interferesWithDemotion)
                ? CommandPreconditions.refuse(
                        Code.NO_LEASE,
                        "this is a standby cluster, or is becoming one: run 'clusterctl standby-cluster promote' first")
                : Optional.empty();
    }

    /** Applies the command if it names the last epoch (STALE_EPOCH). */
    static Transition apply(ClusterState state, SourceCommand command) {
        if (!command.lastEpoch().equals(state.lastEpoch())) {
            return Transition.rejected(
                    state, Code.STALE_EPOCH, "the last epoch is " + state.lastEpoch() + ", not " + command.lastEpoch());
        }
        if (command instanceof SourceCommand.Follow follow) {
            return follow(state, follow);
        }
        if (command instanceof SourceCommand.Forget) {
            return state.isFollowing()
                    ? Transition.rejected(state, Code.NO_LEASE, "the cluster still follows its source")
                    : Transition.applied(state.change()
                            .standby(state.standby()
                                    .map(former -> new StandbyCluster(Phase.PROMOTED, Source.NONE, former.since())
                                            .withProof(former.provenDemotion())))
                            .build());
        }
        boolean isReportDuringDemotion = state.isDemoting() && command instanceof SourceCommand.Report;
        if (!state.isFollowing() && !isReportDuringDemotion) {
            return Transition.rejected(state, Code.LEASE_IS_HELD, "this is not a standby cluster");
        }
        return command instanceof SourceCommand.Report report
                ? report(state, report)
                : promote(state, (SourceCommand.Promote) command);
    }

    /** Begins a demotion. A lease is never taken away: its holder ends it with {@link #demoted}. */
    private static Transition follow(ClusterState state, SourceCommand.Follow command) {
        Optional<Rejection> refusal =
                CommandPreconditions.isRunning(state).or(() -> CommandPreconditions.keepsPrimary(state));
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        Epoch since = state.standby().map(StandbyCluster::since).orElse(Epoch.NONE);
        if (state.isFollowing()) {
            // The demotion allows one promotion without a confirmation, so other hosts must not inherit it.
            Optional<WalPosition> demotedAt = state.standby()
                    .filter(before ->
                            before.source().hosts().equals(command.source().hosts()))
                    .flatMap(StandbyCluster::demotedAt);
            return Transition.applied(state.change()
                    .lastEpoch(state.lastEpoch().next())
                    .standby(Optional.of(
                            new StandbyCluster(Phase.FOLLOWING, command.source(), since, Optional.empty(), demotedAt)))
                    .build());
        }
        if (state.systemIdentifier().isEmpty()) {
            return Transition.rejected(state, Code.NOT_ESTABLISHED, "the cluster has no data yet");
        }
        ClusterState demoting = state.change()
                .standby(Optional.of(new StandbyCluster(Phase.DEMOTING, command.source(), since)
                        .withProof(state.standby().flatMap(StandbyCluster::provenDemotion))))
                .build();
        return Transition.applied(
                state.lease().isEmpty() && command.sourceHasPrimary() ? demoted(demoting, Optional.empty()) : demoting);
    }

    /** Completes a demotion. The synchronous standbys are forgotten, because they will not cover the source's writes. */
    static ClusterState demoted(ClusterState state, Optional<WalPosition> checkpoint) {
        StateBuilder next = state.change()
                .lease(Optional.empty())
                .vacancy(Optional.empty())
                .sync(Optional.empty())
                .unreported(List.of())
                .acknowledgements(AcknowledgementTransitions.abandoned(state))
                .standby(state.standby()
                        .map(before -> new StandbyCluster(
                                Phase.FOLLOWING, before.source(), state.lastEpoch(), Optional.empty(), checkpoint)));
        state.switchover()
                .ifPresent(pending -> SwitchoverTransitions.finish(next, pending, false, "the cluster was demoted"));
        return next.build();
    }

    /** Records the upstream. An older timeline is rejected, because the nodes would be rewound to a stale primary. */
    private static Transition report(ClusterState state, SourceCommand.Report command) {
        StandbyCluster standby = state.standby().orElseThrow();
        SourceServer server = command.server();
        Timeline timeline = server.position().timeline();
        if (state.systemIdentifier()
                .filter(own -> own != command.systemIdentifier())
                .isPresent()) {
            return Transition.rejected(
                    state, Code.SYSTEM_IDENTIFIER_DIFFERS, server.address() + " has another system identifier");
        }
        if (state.isDemoting()) {
            return Transition.applied(state.change()
                    .standby(Optional.of(new StandbyCluster(
                            Phase.DEMOTING,
                            standby.source(),
                            standby.since(),
                            Optional.of(server),
                            Optional.empty(),
                            standby.provenDemotion())))
                    .build());
        }
        if (standby.upstream()
                .filter(known -> known.position().timeline().isAfter(timeline))
                .isPresent()) {
            return Transition.rejected(
                    state, Code.TIMELINE_IN_USE, server.address() + " is on the outdated timeline " + timeline);
        }
        Epoch epoch = standby.upstream().filter(server::isSameStream).isPresent()
                ? state.lastEpoch()
                : state.lastEpoch().next();
        return Transition.applied(state.change()
                .lastEpoch(epoch)
                .systemIdentifier(Optional.of(command.systemIdentifier()))
                .lastTimeline(reservedUpTo(state, timeline.number()))
                .standby(Optional.of(new StandbyCluster(
                        Phase.FOLLOWING,
                        standby.source(),
                        standby.since(),
                        Optional.of(server),
                        standby.demotedAt().filter(end -> !server.isPrimary()))))
                .build());
    }

    /**
     * Grants the lease. The given copies take the place of the synchronous standbys, and their timeline ranks above all
     * others, so that an ordinary election can replace a holder that fails.
     */
    private static Transition promote(ClusterState state, SourceCommand.Promote command) {
        if (command.copies().isEmpty() || state.systemIdentifier().isEmpty()) {
            return Transition.rejected(state, Code.EVIDENCE_DOES_NOT_FIT, "no node has the data of the source");
        }
        Optional<Rejection> refusal = CommandPreconditions.isRunning(state)
                .or(() -> command.copies().stream()
                        .flatMap(copy -> CommandPreconditions.isPromotable(state, copy.node()).stream())
                        .findFirst());
        if (refusal.isPresent()) {
            return CommandPreconditions.refused(state, refusal.get());
        }
        Promise holder = command.copies().get(0);
        Map<NodeId, Incarnation> others = new TreeMap<>();
        command.copies().forEach(copy -> others.put(copy.node(), copy.incarnation()));
        others.remove(holder.node());
        Epoch last = state.lastEpoch();
        Timeline timeline = holder.position().timeline();
        long highest =
                reservedUpTo(state, timeline.number()).orElseThrow().timeline().number();
        Lease lease = new Lease(
                holder.node(),
                last.next(),
                state.settings().leaseDuration(),
                0,
                command.reason(),
                Optional.empty(),
                command.lostBytes(),
                Optional.empty(),
                Optional.of(holder.incarnation()),
                Optional.empty(),
                false);
        Optional<Timeline> proof = !command.isConfirmed() && state.formatVersion() >= StandbyCluster.PROOF_FORMAT
                ? Optional.of(timeline)
                : Optional.empty();
        return Transition.applied(GrantTransitions.withLease(state, lease)
                .standby(state.standby()
                        .map(before -> new StandbyCluster(Phase.PROMOTED, before.source(), last).withProof(proof)))
                .sync(Optional.of(
                        SyncReplication.established(last, holder.node(), holder.incarnation(), others, others.size())))
                .unreported(List.of(new ReservedTimeline(last, timeline)))
                .lastTimeline(reservedUpTo(state, highest + (command.isConfirmed() ? gapAfter(state, timeline) : 0)))
                .build());
    }

    /**
     * Returns how many timeline numbers to leave to a source that may still be running. A cluster that continues its own
     * timeline leaves twice as many, because the other cluster may have been confirmed at the same position.
     */
    private static int gapAfter(ClusterState state, Timeline timeline) {
        return state.history().stream().anyMatch(own -> own.timeline().equals(timeline))
                ? 2 * QuorumRecovery.TIMELINE_GAP
                : QuorumRecovery.TIMELINE_GAP;
    }

    private static Optional<ReservedTimeline> reservedUpTo(ClusterState state, long number) {
        return state.lastTimeline()
                .filter(last -> last.timeline().number() >= number)
                .or(() -> Optional.of(new ReservedTimeline(state.lastEpoch(), new Timeline(number))));
    }
}
