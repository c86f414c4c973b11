package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.Unfitness;
import io.quorate.agent.core.decision.WrongData;
import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.Exclusion;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.FitnessMemory;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.FitnessSteps;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps this node's {@link Exclusion} up to date, and lets no operation act on an outdated one. Confined to the loop thread. */
final class FitnessWatch {
    private static final Logger LOG = LoggerFactory.getLogger(FitnessWatch.class);

    /** How long this node stays excluded for a defect that all nodes share, so that the last primary can be elected first. */
    private static final Duration LAST_PRIMARY_TIMEOUT = Duration.ofSeconds(10);

    private final Stopwatch awaitingLastPrimary;
    private Optional<FitnessSteps> steps = Optional.empty();
    private Fitness own = Fitness.UNKNOWN;
    private Exclusion exclusion = Exclusion.NONE;
    private Optional<Long> postmaster = Optional.empty();

    /** Whether the running server has followed a primary while it was excluded. The operation thread sets it. */
    private AtomicBoolean hasFollowed = new AtomicBoolean();

    /** Whether the server was left down for an election, to keep its unlogged tables. */
    private boolean isHeldDown;

    /** Whether this agent has judged a server. The operation thread sets it. */
    private volatile boolean hasJudged;

    FitnessWatch(LongSupplier nanoTime) {
        awaitingLastPrimary = new Stopwatch(nanoTime);
    }

    Exclusion exclusion() {
        return exclusion;
    }

    void recordHeldDown(boolean isHeld) {
        isHeldDown = isHeld;
    }

    /** Judges the node. The Raft log must have caught up, because an earlier state could lack members that the memory needs. */
    void update(NodeParts parts, ClusterState state, ServerObservation server) {
        steps = parts.server().fitnessSteps();
        if (steps.isEmpty()) {
            return;
        }
        NodeId self = parts.self();
        Map<NodeId, SeenStatus> others = parts.statuses().others();
        own = steps.get().own();
        Optional<NodeId> holder = state.lease().map(Lease::holder);
        Optional<NodeId> writing = holder.filter(node -> node.equals(self)
                ? server.process().isPrimary() && server.admitsClients()
                : Optional.ofNullable(others.get(node))
                        .filter(seen -> seen.isFresh() && seen.status().acceptsWrites())
                        .isPresent());
        FitnessMemory before = steps.get().remembered();
        FitnessMemory memory =
                before.after(state, Unfitness.in(state, others).with(self, own).reports(), writing);
        if (!memory.equals(before)) {
            steps.get().remember(memory);
        }

        WrongData wrong = WrongData.of(self, state, memory);
        boolean isWithheld = !holder.equals(Optional.of(self)) && wrong.asStandby(server.admitsClients());
        if (isWithheld != exclusion.fromReads()) {
            steps.get().withholdReads(isWithheld);
            LOG.atInfo()
                    .addKeyValue("node", self)
                    .log(
                            isWithheld
                                    ? "this node would give wrong data: it rejects clients"
                                    : "this node may serve clients again");
        }
        // A server that has rejected the agent, or that a rewind has started, may stream under a name that commits do
        // not wait for.
        if (!isWithheld || !postmaster.equals(server.postmaster()) || server.process() == ServerProcess.REFUSING) {
            hasFollowed = new AtomicBoolean();
        }
        postmaster = server.postmaster();
        Optional<Defect> defect = fromElection(wrong, state, others).filter(_ -> !mayBeRepaired(server));
        exclusion = new Exclusion(defect, isWithheld, hasFollowed.get());
    }

    /**
     * Returns true if the findings are those of an earlier agent, and only a promotion can renew them. The node is then a candidate until
     * {@link #judgingPrimary} has run. A missing volume is detected without a server.
     */
    private boolean mayBeRepaired(ServerObservation server) {
        return isHeldDown && !hasJudged && server.process() == ServerProcess.DOWN && !own.has(Defect.Kind.VOLUME);
    }

    private void judge(FitnessSteps fitness) {
        fitness.judge();
        hasJudged = true;
    }

    /**
     * The nodes learn at different times that all of them share a defect. The last primary must be the first to become a candidate again,
     * because the election of another node would empty the unlogged tables.
     */
    private Optional<Defect> fromElection(WrongData wrong, ClusterState state, Map<NodeId, SeenStatus> others) {
        Optional<Defect> defect = wrong.asPrimary();
        Optional<Defect> shared =
                defect.isEmpty() && isLastPrimaryPending(state, others) ? wrong.sinceLastWrite() : Optional.empty();
        awaitingLastPrimary.track(shared.isPresent());
        return defect.or(() -> shared.filter(_ -> awaitingLastPrimary.elapsed().compareTo(LAST_PRIMARY_TIMEOUT) < 0));
    }

    /** Returns true during an election if another node was the last primary, and it reports but is excluded or has made no promise. */
    private static boolean isLastPrimaryPending(ClusterState state, Map<NodeId, SeenStatus> others) {
        return state.lease().isEmpty()
                && !state.history().isEmpty()
                && Optional.ofNullable(others.get(state.history().getLast().holder()))
                        .filter(SeenStatus::isFresh)
                        .map(SeenStatus::status)
                        .filter(last -> last.isExcluded()
                                || last.promise()
                                        .filter(promise -> promise.belongsTo(state))
                                        .isEmpty())
                        .isPresent();
    }

    /** Judges the server after the operation has started it, so that the verdict is known before a promise or a promotion. */
    <T> Supplier<ActionResult<T>> judgingAfter(Supplier<ActionResult<T>> start) {
        Optional<FitnessSteps> present = steps;
        return () -> {
            ActionResult<T> result = start.get();
            if (result instanceof ActionResult.Done<T>) {
                present.ifPresent(this::judge);
            }
            return result;
        };
    }

    /** Returns the step that judges a primary after its start without recovery, and finds the defect that excludes it. */
    Supplier<Optional<Defect>> judgingPrimary(NodeId self, ClusterState state) {
        Optional<FitnessSteps> present = steps;
        return () -> present.flatMap(fitness -> {
            judge(fitness);
            FitnessMemory memory = fitness.remembered().after(state, Map.of(self, fitness.own()), Optional.empty());
            return WrongData.of(self, state, memory).asPrimary();
        });
    }

    /**
     * Judges the server before an operation that opens it to clients. If that changes the findings, the operation is skipped, and the rules
     * decide again.
     */
    Supplier<ActionResult<Void>> judgingBefore(Supplier<ActionResult<Void>> opening) {
        if (steps.isEmpty()) {
            return opening;
        }
        FitnessSteps present = steps.get();
        Fitness decidedWith = own;
        AtomicBoolean isDone = hasFollowed;
        return () -> {
            judge(present);
            Fitness found = present.own();
            if (!found.platform().equals(decidedWith.platform())
                    || !found.defects().equals(decidedWith.defects())) {
                return ActionResult.done();
            }
            ActionResult<Void> result = opening.get();
            isDone.set(result instanceof ActionResult.Done<Void>);
            return result;
        };
    }
}
