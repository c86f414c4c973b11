package io.quorate.agent.loop;

import io.quorate.agent.decision.sync.SeenStandby;
import io.quorate.agent.decision.sync.StandbySelection;
import io.quorate.agent.decision.sync.SyncPlan;
import io.quorate.agent.decision.sync.SyncStep;
import io.quorate.agent.decision.sync.SyncView;
import io.quorate.agent.decision.sync.SyncWork;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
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
    private static final Duration LONGEST_SILENCE = Duration.ofSeconds(5);

    /** How long the primary counts as overloaded after a late response. */
    private static final Duration OVERLOAD = Duration.ofSeconds(10);

    private final NodeId self;
    private final Stopwatch sinceSlow;
    private final LongSupplier nanoTime;
    private Optional<SyncRun> current = Optional.empty();
    private Optional<SyncProof> promoted = Optional.empty();
    /**
     * The epoch to which an unsettled command belongs. Restarting the server within that epoch does not settle the
     * command.
     */
    private Optional<Epoch> servedEpoch = Optional.empty();

    private Optional<ClusterCommand> unsettled = Optional.empty();

    SynchronousStandbys(NodeId self, LongSupplier nanoTime) {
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
        promoted = Optional.of(SyncProof.of(set, new Lsn(0), before));
        current = Optional.empty();
    }

    /**
     * Records that the set is in effect, and that all commits acknowledged under an older set precede {@code from}.
     *
     * @param before the statuses of the other nodes from before the verification
     */
    void applied(SyncSet set, Lsn from, Map<NodeId, SeenStatus> before) {
        current.ifPresent(run -> run.prove(SyncProof.of(set, from, before)));
    }

    /** Records that a change of the set has failed, so it is unknown which set is in effect. */
    void doubt() {
        current.ifPresent(SyncRun::doubt);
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

    void notKnown(ClusterCommand command) {
        unsettled = Optional.of(command);
    }

    void saw(ServerObservation seen, ClusterState state) {
        if (seen.process() == ServerProcess.SLOW_PRIMARY) {
            sinceSlow.restart();
        }
        Optional<Lsn> end = seen.position().map(WalPosition::lsn);
        if (seen.process() != ServerProcess.PRIMARY || seen.postmaster().isEmpty() || end.isEmpty()) {
            if (seen.process() == ServerProcess.DOWN || seen.process() == ServerProcess.IN_RECOVERY) {
                current = Optional.empty();
            }
            if (seen.process() == ServerProcess.DOWN) {
                // The verification from a promotion applies only to the promoted server process, not to one that starts
                // later.
                promoted = Optional.empty();
            }
            return;
        }
        long postmaster = seen.postmaster().get();
        if (current.filter(run -> run.isOf(postmaster, seen.epoch())).isEmpty()) {
            // This is the first observation after a promotion. All recovered WAL precedes the position that it shows.
            Optional<SyncProof> proof = promoted.map(known -> known.startingAt(end.get()));
            if (!servedEpoch.equals(Optional.of(seen.epoch()))) {
                unsettled = Optional.empty();
            }
            servedEpoch = Optional.of(seen.epoch());
            // No record can be pending in an epoch in which this agent has just promoted the server and that is not
            // established yet.
            boolean isFirstOfEpoch = proof.isPresent() && state.established().isEmpty();
            current = Optional.of(new SyncRun(postmaster, seen.epoch(), end.get(), proof, !isFirstOfEpoch, nanoTime));
        }
        promoted = Optional.empty();
        if (seen.admitsClients() && state.settings().eagerFailover()) {
            // Standbys that disconnect during a suspicion get their usual grace period, even while clients are refused.
            current.get().opened();
        }
        current.get().tracks().saw(seen.replication(), seen.epoch(), HeardStandbys.of(state, self), end.get());
    }

    /**
     * Returns the next step, and whether clients may be admitted. There is no work unless this node is the primary in
     * the epoch of the lease.
     */
    SyncWork work(NodeView node) {
        ClusterState state = node.state();
        ServerObservation seen = node.server();
        Optional<SyncSet> configured = seen.replication().configured();
        boolean isPrimary = seen.process() == ServerProcess.PRIMARY
                && state.lease()
                        .filter(lease -> lease.isHeldBy(self, seen.epoch()))
                        .isPresent()
                && state.primary().isPresent();
        if (!isPrimary || current.isEmpty()) {
            return SyncWork.NONE;
        }
        if (configured.isEmpty()) {
            // The setting was changed outside the agent, so no commit that it acknowledges can be relied on.
            return new SyncWork(new SyncStep.Apply(SyncSet.BLOCKED), unsettled.isPresent(), false);
        }
        SyncRun run = current.get();
        HeardStandbys heard = new HeardStandbys(self, state, node.others());
        List<SeenStandby> standbys = standbys(run, seen, configured.get(), heard);
        Optional<Map<NodeId, Incarnation>> wish = wish(run, seen, configured.get(), standbys, heard);
        if (wish.isEmpty()) {
            return new SyncWork(new SyncStep.AwaitConfirmation(), unsettled.isPresent(), false);
        }
        SyncView view = view(run, seen, configured.get(), wish.get(), standbys, heard);
        boolean mayAdmit = unsettled.isEmpty() && SyncPlan.mayAdmitClients(view);
        SyncWork work = new SyncWork(step(view, seen.admitsClients()), unsettled.isPresent(), mayAdmit);
        boolean changesSomething = work.isDue() || (mayAdmit && !seen.admitsClients());
        boolean isBlocking =
                work.step() instanceof SyncStep.Apply apply && apply.set().equals(SyncSet.BLOCKED);
        return run.mayBeOvertaken()
                        && changesSomething
                        && !isBlocking
                        && state.established().isPresent()
                ? new SyncWork(asItIs(state.established().get()), unsettled.isPresent(), false)
                : work;
    }

    /**
     * Returns a step that writes the current record again. A previous agent of this node may have a proposal in flight,
     * which the new revision then rejects.
     */
    private static SyncStep asItIs(SyncReplication record) {
        return new SyncStep.Record(record.members(), record.promises());
    }

    /**
     * Returns the next step. The set in effect is verified only before something changes, including the admission of
     * clients, so a restarted agent leaves everything as it is.
     */
    private static SyncStep step(SyncView view, boolean admitsClients) {
        if (!view.isProven() && SyncPlan.next(view.asProven()) instanceof SyncStep.Keep keep) {
            return admitsClients ? keep : new SyncStep.Apply(view.configured());
        }
        return SyncPlan.next(view);
    }

    private SyncView view(
            SyncRun run,
            ServerObservation seen,
            SyncSet configured,
            Map<NodeId, Incarnation> wish,
            List<SeenStandby> standbys,
            HeardStandbys heard) {
        ClusterState state = heard.state();
        Map<NodeId, Incarnation> confirmed = new TreeMap<>();
        for (NodeId node : seen.replication().confirmed(run.epoch(), run.provenFrom())) {
            heard.incarnation(node).ifPresent(life -> confirmed.put(node, life));
        }
        Set<NodeId> leaving = new TreeSet<>();
        standbys.stream().filter(SeenStandby::mustLeave).map(SeenStandby::node).forEach(leaving::add);
        return new SyncView(
                run.epoch(),
                self,
                state.sync(),
                configured,
                run.isProven(configured, heard.others()),
                confirmed,
                wish,
                leaving,
                state.settings().durability(),
                state.settings().acknowledgements());
    }

    /**
     * Returns the desired synchronous standbys, or empty while a server that has not admitted clients yet is waiting
     * for expected standbys.
     */
    private Optional<Map<NodeId, Incarnation>> wish(
            SyncRun run, ServerObservation seen, SyncSet configured, List<SeenStandby> standbys, HeardStandbys heard) {
        ClusterState state = heard.state();
        if (state.settings().durability() == Durability.ASYNC) {
            return Optional.of(Map.of());
        }
        if ((seen.admitsClients() || run.wasOpen()) && state.established().isPresent()) {
            return Optional.of(
                    StandbySelection.standing(standbys, state.settings().acknowledgements()));
        }
        Set<NodeId> expected = heard.expected();
        int acknowledgements = state.settings().acknowledgements();
        Optional<Map<NodeId, Incarnation>> gathered =
                StandbySelection.gathering(standbys, expected, acknowledgements, run.age());
        // Include the expected standbys from the start, so that the set need not change when they connect.
        return gathered.map(
                there -> there.size() >= acknowledgements ? withExpected(there, configured, expected, heard) : there);
    }

    private static Map<NodeId, Incarnation> withExpected(
            Map<NodeId, Incarnation> there, SyncSet configured, Set<NodeId> expected, HeardStandbys heard) {
        Map<NodeId, Incarnation> all = new TreeMap<>(there);
        // Changing the set terminates every WAL sender while clients wait. A standby that is not needed now is added
        // later, in the usual way.
        if (there.keySet().stream().filter(configured.standbys()::contains).count()
                >= heard.state().settings().acknowledgements()) {
            all.keySet().retainAll(configured.standbys());
        }
        configured.standbys().stream()
                .filter(expected::contains)
                .forEach(node -> heard.incarnation(node).ifPresent(life -> all.putIfAbsent(node, life)));
        return all;
    }

    private List<SeenStandby> standbys(SyncRun run, ServerObservation seen, SyncSet configured, HeardStandbys heard) {
        Set<NodeId> confirmed = seen.replication().confirmed(run.epoch(), run.recovered());
        Map<NodeId, Incarnation> recorded =
                heard.state().established().map(SyncReplication::members).orElse(Map.of());
        boolean isOverloaded = sinceSlow.isRunning() && sinceSlow.elapsed().compareTo(OVERLOAD) < 0;
        List<SeenStandby> standbys = new ArrayList<>();
        for (NodeId node : heard.all()) {
            // A standby whose agent is silent keeps its recorded incarnation. Its WAL sender shows whether it is
            // connected.
            Optional<Incarnation> life = heard.incarnation(node).or(() -> Optional.ofNullable(recorded.get(node)));
            if (life.isEmpty()) {
                continue;
            }
            standbys.add(new SeenStandby(
                    node,
                    life.get(),
                    recorded.containsKey(node) || configured.standbys().contains(node),
                    heard.isLeaving(node),
                    run.tracks().unableFor(node, !heard.couldPromise(node)).compareTo(LONGEST_SILENCE) < 0,
                    confirmed.contains(node),
                    run.tracks().notConnectedFor(node),
                    run.tracks().notProgressingFor(node),
                    run.tracks().caughtUpFor(node),
                    isOverloaded && heard.follows(node)));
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
                    : new SyncSet(record.members().keySet(), record.members().size() - record.promises() + 1);
        }
        Set<NodeId> expected = new HeardStandbys(self, state, others).expected();
        int asked = state.settings().acknowledgements();
        return switch (state.settings().durability()) {
            case ASYNC -> SyncSet.BLOCKED;
            case QUORUM ->
                expected.isEmpty() ? SyncSet.BLOCKED : new SyncSet(expected, Math.min(asked, expected.size()));
            case STRICT -> new SyncSet(expected, asked);
        };
    }
}
