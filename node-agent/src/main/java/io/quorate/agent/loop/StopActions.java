package io.quorate.agent.loop;

import io.quorate.agent.loop.StandbyActions.Runner;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.common.Operation;
import io.quorate.common.OperationCode;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.NodeId;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Stops this node's server permanently, as soon as no other operation is running. Confined to the loop thread. */
final class StopActions {
    /**
     * The operations that a stop aborts. They may take long, lose nothing when aborted, and are started again by the
     * next agent.
     */
    private static final Set<OperationCode> BROKEN_OFF = Set.of(OperationCode.CLONE, OperationCode.START);

    private final NodeParts parts;
    private final LoopMemory memory;
    private final SeenProposals proposals;
    private final Supplier<Map<NodeId, SeenStatus>> statuses;
    private final Runnable stoppedInOrder;
    private final Operations operations;
    private final LoopExecutor wake;
    private final Runner runner;
    private final GiveBack giveBack;
    private Optional<StopOperation.Request> request = Optional.empty();
    private boolean isDone;

    /**
     * Creates the actions.
     *
     * @param statuses supplies the statuses of all nodes, including this one
     * @param stoppedInOrder runs when the server has stopped, because the loop may have observed it running just before
     */
    StopActions(
            NodeParts parts,
            LoopMemory memory,
            SeenProposals proposals,
            Supplier<Map<NodeId, SeenStatus>> statuses,
            Runnable stoppedInOrder,
            Operations operations,
            LoopExecutor wake,
            Runner runner) {
        this.parts = parts;
        this.memory = memory;
        this.proposals = proposals;
        this.statuses = statuses;
        this.stoppedInOrder = stoppedInOrder;
        this.operations = operations;
        this.wake = wake;
        this.runner = runner;
        this.giveBack = new GiveBack(
                parts.server(),
                parts.processes(),
                proposals::propose,
                () -> parts.log().applied().state().release().isPresent(),
                stoppedInOrder);
    }

    /** Requests the stop. This is called at most once per agent process. */
    void ask(StopOperation.Request asked) {
        request = Optional.of(asked);
        memory.stopping();
        if (parts.isWitness()) {
            end(asked);
            return;
        }
        operations.breakOffPart();
        Optional<Operation> underWay = memory.view().operation();
        if (underWay.map(Operation::code).filter(BROKEN_OFF::contains).isPresent()) {
            operations.breakOff();
        }
        underWay.ifPresent(name -> asked.tell("under way: " + name.text()));
    }

    /** Returns true if no server process is left and none may be started. */
    boolean isDone() {
        return isDone;
    }

    boolean perform(NodeView view) {
        StopOperation.Request asked = request.orElseThrow();
        ClusterView cluster = new ClusterView(view.state(), statuses.get(), SeenStatus.FRESH);
        Consumer<Operation> phase = current -> wake.post(() -> memory.describeOperation(current));
        StopOperation stop = new StopOperation(parts, proposals, view, cluster, asked, phase, stoppedInOrder);
        return runner.run(OperationCode.STOP.named("stopping the node"), false, stop::run, result -> {
            if (result instanceof ActionResult.Done<Void>) {
                parts.clock().end();
                boolean unused = parts.guard().markNoLease();
                end(asked);
            }
        });
    }

    /** Detaches the data directory from the cluster. If the detachment is cancelled, the server restarts in place. */
    boolean giveBack(NodeView view) {
        ClusterRelease release = view.state().release().orElseThrow();
        memory.comesBack();
        return runner.run(
                OperationCode.DETACH.named("giving the data back"), false, () -> giveBack.run(release), result -> {
                    if (result instanceof ActionResult.Done<Boolean> done && done.value()) {
                        parts.clock().end();
                        boolean unused = parts.guard().markNoLease();
                    }
                });
    }

    private void end(StopOperation.Request asked) {
        isDone = true;
        asked.answer().complete(null);
    }
}
