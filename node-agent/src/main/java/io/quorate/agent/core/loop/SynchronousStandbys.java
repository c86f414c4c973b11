package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.Unfitness;
import io.quorate.agent.core.decision.sync.ObservedStandby;
import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.decision.sync.SyncPlan;
import io.quorate.agent.core.decision.sync.SyncStep;
import io.quorate.agent.core.decision.sync.SyncView;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.PortReport;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Tracks a primary's standbys: how long each has been connected, which synchronous set is verified to be in effect in
 * PostgreSQL, and from which WAL position. From this it derives the desired set ({@link StandbySelection}) and the next
 * step ({@link SyncPlan}). Confined to the loop thread.
 */
final class SynchronousStandbys {
    /**
     * How long a standby's agent may be silent before elections cannot rely on it. A restarting agent is back within
     * this time.
     */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(5);

    /** How long the primary counts as overloaded after a late response. */
    private static final Duration OVERLOAD = Duration.ofSeconds(10);

    private final NodeId self;
    private final Stopwatch sinceSlow;
    private final LongSupplier nanoTime;
    private final Supplier<Fitness> ownFitness;
    private Optional<SyncRun> current = Optional.empty();
    private Optional<VerifiedSyncSet> promoted = Optional.empty();
    /**
     * The epoch to which an unsettled command belongs. Restarting the server within that epoch does not settle the
     * command.
     */
    private Optional<Epoch> servedEpoch = Optional.empty();

    private Optional<ClusterCommand> unsettled = Optional.empty();

    SynchronousStandbys(NodeId self, LongSupplier nanoTime, Supplier<Fitness> ownFitness) {
        this.ownFitness = ownFitness;
        this.self = self;
        this.sinceSlow = new Stopwatch(nanoTime);
        this.nanoTime = nanoTime;
    }

    /**
     * Records a successful promotion. The given set is in effect in the server that the next observation shows.
     *
     * @param before the statuses of the other nodes from before the promotion
     */
    void promoted(SyncSet set, Map<NodeId, SeenStatus> before) {
        promoted = Optional.of(VerifiedSyncSet.of(set, new Lsn(0), before));
        current = Optional.empty();
    }

    /**
     * Records that the set is in effect, and that all commits acknowledged under an older set precede {@code from}.
     *
     * @param before the statuses of the other nodes from before the verification
     */
    void applied(SyncSet set, Lsn from, Map<NodeId, SeenStatus> before) {
        current.ifPresent(run -> run.setVerification(VerifiedSyncSet.of(set, from, before)));
    }

    /** Records that a change of the set has failed, so it is unknown which set is in effect. */
    void invalidate() {
        current.ifPresent(SyncRun::invalidate);
    }

    /**
     * Returns a command about the standbys that may still be applied. No other change is made until its outcome is
     * known.
     */
    Optional<ClusterCommand> unsettled() {
        return unsettled;
    }

    /**
     * Records that the Raft log rejected the command and has no later record. This command can no longer be applied,
     * but earlier proposals still can.
     */
    void refused() {
        unsettled = Optional.empty();
    }

    /**
     * Records that no earlier proposal can be applied any more, because the Raft log has a later record or the lease is
     * lost.
     */
    void settled() {
        unsettled = Optional.empty();
        current.ifPresent(SyncRun::settled);
    }

    void markUnsettled(ClusterCommand command) {
        unsettled = Optional.of(command);
    }

    void update(ServerObservation observation, ClusterState state) {
        if (observation.process() == ServerProcess.SLOW_PRIMARY) {
            sinceSlow.restart();
        }
        Optional<Lsn> end = observation.position().map(WalPosition::lsn);
        if (observation.process() != ServerProcess.PRIMARY
                || observation.postmaster().isEmpty()
                || end.isEmpty()) {
            if (observation.process() == ServerProcess.DOWN || observation.process() == ServerProcess.IN_RECOVERY) {
                current = Optional.empty();
            }
            if (observation.process() == ServerProcess.DOWN) {
                // The verification from a promotion applies only to the promoted server process, not to one that starts
                // later.
                promoted = Optional.empty();
            }
            return;
        }
        long postmaster = observation.postmaster().get();
        if (current.filter(run -> run.matches(postmaster, observation.epoch())).isEmpty()) {
            // This is the first observation after a promotion. All recovered WAL precedes the position that it shows.
            Optional<VerifiedSyncSet> verification = promoted.map(known -> known.startingAt(end.get()));
            if (!servedEpoch.equals(Optional.of(observation.epoch()))) {
                unsettled = Optional.empty();
            }
            servedEpoch = Optional.of(observation.epoch());
            // No record can be pending in an epoch in which this agent has just promoted the server and that is not
            // established yet.
            boolean isFirstOfEpoch =
                    verification.isPresent() && state.established().isEmpty();
            current = Optional.of(
                    new SyncRun(postmaster, observation.epoch(), end.get(), verification, !isFirstOfEpoch, nanoTime));
        }
        promoted = Optional.empty();
        if (observation.admitsClients() && state.settings().eagerFailover()) {
            // Standbys that disconnect during a suspicion get their usual grace period, even while clients are refused.
            current.get().opened();
        }
        current.get()
                .tracks()
                .update(observation.replication(), observation.epoch(), StandbyStatuses.of(state, self), end.get());
        current.get().loss().update(state, current.get().tracks());
    }

    /** Returns the number with which this primary asks the other nodes to probe its port, or 0. */
    long probeRequest() {
        return current.map(run -> run.loss().request()).orElse(0L);
    }

    /**
     * Returns the next step, and whether clients may be admitted. There is no work unless this node is the primary in
     * the epoch of the lease.
     *
     * @param isTimingConfirmed whether a renewal under the desired policy has been confirmed
     */
    SyncWork work(NodeView node, boolean isTimingConfirmed) {
        ClusterState state = node.state();
        ServerObservation observation = node.server();
        Optional<SyncSet> configured = observation.replication().configured();
        boolean isPrimary = observation.process() == ServerProcess.PRIMARY
                && state.lease()
                        .filter(lease -> lease.isHeldBy(self, observation.epoch()))
                        .isPresent()
                && state.primary().isPresent();
        if (!isPrimary || current.isEmpty()) {
            return SyncWork.NONE;
        }
        if (!observation.replication().moves().equals(MoveCounts.in(state))) {
            // The observation predates a move, and may show the old copy of a node under that node's name.
            return new SyncWork(new SyncStep.AwaitConfirmation(), unsettled.isPresent(), false);
        }
        if (configured.isEmpty()) {
            // The setting was changed outside the agent, so no commit that it acknowledges can be relied on.
            return new SyncWork(new SyncStep.Apply(SyncSet.BLOCKED), unsettled.isPresent(), false);
        }
        SyncRun run = current.get();
        StandbyStatuses statuses = new StandbyStatuses(self, state, node.others());
        List<ObservedStandby> standbys = standbys(
                run,
                observation,
                configured.get(),
                statuses,
                node.memory().ports().map(PortReport::unreachable).orElse(Set.of()));
        Optional<Map<NodeId, Incarnation>> desiredStandbys =
                desiredStandbys(run, observation, configured.get(), standbys, statuses);
        if (desiredStandbys.isEmpty()) {
            return new SyncWork(new SyncStep.AwaitConfirmation(), unsettled.isPresent(), false);
        }
        Optional<SyncWork> instead =
                run.loss().intercept(node, desiredStandbys.get().keySet());
        if (instead.isPresent() && unsettled.isEmpty()) {
            return instead.get();
        }
        SyncView view = view(run, observation, configured.get(), desiredStandbys.get(), standbys, statuses);
        boolean mayAdmit = unsettled.isEmpty() && SyncPlan.mayAdmitClients(view);
        // Clients that can be admitted do not wait for the activation.
        boolean isAdmissionDue = mayAdmit && !observation.admitsClients();
        boolean mayActivate = state.policies().isPending()
                && isTimingConfirmed
                && areEarlierHoldersFenced(state, run)
                && !isAdmissionDue;
        SyncStep step = mayActivate ? SyncPlan.nextToActivate(view) : step(view, observation.admitsClients());
        SyncWork work = new SyncWork(step, unsettled.isPresent(), mayAdmit);
        boolean changesSomething = work.isDue() || isAdmissionDue;
        boolean isBlocking =
                work.step() instanceof SyncStep.Apply apply && apply.set().equals(SyncSet.BLOCKED);
        boolean mustRewriteRecordFirst = run.mayHavePendingRecord() && changesSomething && !isBlocking;
        return mustRewriteRecordFirst && state.established().isPresent()
                ? new SyncWork(rewriteRecord(state.established().get()), unsettled.isPresent(), false)
                : work;
    }

    /**
     * Returns true if no primary that an eager failover replaced can still be running. Its lease was at most as long as the
     * active duration, because no suspicion begins while a change is pending or the lease is extended.
     */
    private static boolean areEarlierHoldersFenced(ClusterState state, SyncRun run) {
        ClusterSettings active = state.activeSettings();
        return !active.eagerFailover() || run.age().compareTo(active.leaseDuration()) >= 0;
    }

    /**
     * Returns a step that writes the current record again. A previous agent of this node may have a proposal in flight,
     * which the new revision then rejects.
     */
    private static SyncStep rewriteRecord(SyncReplication record) {
        return new SyncStep.Record(record.members(), record.promises());
    }

    /**
     * Returns the next step. The set in effect is verified only before something changes, including the admission of
     * clients, so a restarted agent leaves everything as it is.
     */
    private static SyncStep step(SyncView view, boolean admitsClients) {
        if (!view.isVerified() && SyncPlan.next(view.asVerified()) instanceof SyncStep.Keep keep) {
            return admitsClients ? keep : new SyncStep.Apply(view.configured());
        }
        return SyncPlan.next(view);
    }

    private SyncView view(
            SyncRun run,
            ServerObservation observation,
            SyncSet configured,
            Map<NodeId, Incarnation> desiredStandbys,
            List<ObservedStandby> standbys,
            StandbyStatuses statuses) {
        ClusterState state = statuses.state();
        Map<NodeId, Incarnation> confirmed = new TreeMap<>();
        for (NodeId node : observation.replication().confirmed(run.epoch(), run.verifiedFrom())) {
            statuses.incarnation(node).ifPresent(incarnation -> confirmed.put(node, incarnation));
        }
        Map<NodeId, Incarnation> desired = new TreeMap<>(desiredStandbys);
        desired.keySet().retainAll(statuses.sites().select(desiredStandbys.keySet()));
        Set<NodeId> leaving = new TreeSet<>(statuses.sites().forbidden());
        standbys.stream()
                .filter(ObservedStandby::mustLeave)
                .map(ObservedStandby::node)
                .forEach(leaving::add);
        return new SyncView(
                run.epoch(),
                self,
                state.sync(),
                configured,
                run.isVerified(configured, statuses.others()),
                confirmed,
                desired,
                leaving,
                state.settings().durability(),
                state.settings().acknowledgements());
    }

    /**
     * Returns the desired synchronous standbys, or empty while a server that has not admitted clients yet is waiting
     * for expected standbys.
     */
    private Optional<Map<NodeId, Incarnation>> desiredStandbys(
            SyncRun run,
            ServerObservation observation,
            SyncSet configured,
            List<ObservedStandby> standbys,
            StandbyStatuses statuses) {
        ClusterState state = statuses.state();
        if (state.settings().durability() == Durability.ASYNC) {
            return Optional.of(Map.of());
        }
        boolean hasAcceptedClients = observation.admitsClients() || run.wasOpen();
        if (hasAcceptedClients && state.established().isPresent()) {
            return Optional.of(StandbySelection.selectForEstablishedEpoch(
                    standbys, state.settings().acknowledgements()));
        }
        Set<NodeId> expected = statuses.expected();
        int acknowledgements = state.settings().acknowledgements();
        Optional<Map<NodeId, Incarnation>> gathered =
                StandbySelection.selectAtStartup(standbys, expected, acknowledgements, run.age());
        if (gathered.isEmpty() || gathered.get().size() < acknowledgements) {
            return gathered;
        }
        // Include the expected standbys from the start, so that the set need not change when they connect.
        Map<NodeId, Incarnation> all = withExpected(gathered.get(), configured, expected, statuses);
        // An expected standby in another site takes the place of a local one, but it may never connect.
        long present = statuses.sites().select(all.keySet()).stream()
                .filter(gathered.get()::containsKey)
                .count();
        return present >= acknowledgements || run.age().compareTo(StandbySelection.MAX_REMOTE_CONNECT_TIME) < 0
                ? Optional.of(all)
                : gathered;
    }

    private static Map<NodeId, Incarnation> withExpected(
            Map<NodeId, Incarnation> present, SyncSet configured, Set<NodeId> expected, StandbyStatuses statuses) {
        Map<NodeId, Incarnation> all = new TreeMap<>(present);
        // Changing the set takes time while clients wait. A standby that is not needed now is added
        // later, in the usual way.
        if (present.keySet().stream().filter(configured.standbys()::contains).count()
                >= statuses.state().settings().acknowledgements()) {
            all.keySet().retainAll(configured.standbys());
        }
        configured.standbys().stream()
                .filter(expected::contains)
                .forEach(node ->
                        statuses.incarnation(node).ifPresent(incarnation -> all.putIfAbsent(node, incarnation)));
        return all;
    }

    private List<ObservedStandby> standbys(
            SyncRun run,
            ServerObservation observation,
            SyncSet configured,
            StandbyStatuses statuses,
            Set<NodeId> unreachable) {
        Set<NodeId> confirmed = observation.replication().confirmed(run.epoch(), run.recovered());
        Map<NodeId, Incarnation> recorded =
                statuses.state().established().map(SyncReplication::members).orElse(Map.of());
        boolean isOverloaded = sinceSlow.isRunning() && sinceSlow.elapsed().compareTo(OVERLOAD) < 0;
        // With durability strict, a failed standby stays in the record until a cascaded one has taken its place.
        boolean hasFailedStandby = recorded.keySet().stream()
                .map(node ->
                        run.tracks().notProgressingFor(node).plus(run.tracks().notConnectedFor(node)))
                .anyMatch(time -> time.compareTo(StandbySelection.MAX_DISCONNECTED_TIME) >= 0);
        Unfitness unfitness = Unfitness.in(statuses.state(), statuses.others()).with(self, ownFitness.get());
        List<ObservedStandby> standbys = new ArrayList<>();
        for (NodeId node : statuses.all()) {
            // A standby whose agent is silent keeps its recorded incarnation. Its WAL sender shows whether it is
            // connected.
            Optional<Incarnation> incarnation =
                    statuses.incarnation(node).or(() -> Optional.ofNullable(recorded.get(node)));
            if (incarnation.isEmpty()) {
                continue;
            }
            boolean isInUse =
                    recorded.containsKey(node) || configured.standbys().contains(node);
            boolean mayCascadeNow = !hasFailedStandby && statuses.isToCascade(node);
            Duration unableToPromise = run.tracks().unableFor(node, !statuses.couldPromise(node, unreachable));
            standbys.add(new ObservedStandby(
                    node,
                    incarnation.get(),
                    isInUse,
                    statuses.isLeaving(node) || mayCascadeNow,
                    unableToPromise.compareTo(MAX_SILENCE) < 0,
                    unfitness.isLessFit(node),
                    confirmed.contains(node),
                    run.tracks().notConnectedFor(node),
                    run.tracks().notProgressingFor(node),
                    run.tracks().caughtUpFor(node),
                    isOverloaded && statuses.follows(node),
                    statuses.distance(node)));
        }
        return standbys;
    }

    /**
     * Returns the synchronous set for a promotion: the set that the record allows in an established epoch, and
     * otherwise the expected standbys. No commit is acknowledged before the epoch is established and clients are
     * admitted.
     */
    SyncSet forPromotion(ClusterState state, Map<NodeId, SeenStatus> others) {
        Optional<SyncReplication> established = state.established();
        if (established.isPresent()) {
            SyncReplication record = established.get();
            return record.isAlone()
                    ? SyncSet.BLOCKED
                    : new SyncSet(record.members().keySet(), record.copies());
        }
        Set<NodeId> expected = new StandbyStatuses(self, state, others).expected();
        int acknowledgements = state.settings().acknowledgements();
        return switch (state.settings().durability()) {
            case ASYNC -> SyncSet.BLOCKED;
            case QUORUM ->
                expected.isEmpty()
                        ? SyncSet.BLOCKED
                        : new SyncSet(expected, Math.min(acknowledgements, expected.size()));
            case STRICT -> new SyncSet(expected, acknowledgements);
        };
    }
}
