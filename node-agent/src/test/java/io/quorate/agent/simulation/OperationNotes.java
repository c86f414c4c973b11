package io.quorate.agent.simulation;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.agent.core.server.Upstream;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Records the operations that agents perform on their servers, so that an observer knows why a server has changed. Does
 * not affect behavior.
 */
public final class OperationNotes implements Parts {
    private final Parts like;
    private final Map<NodeId, Operation> inProgress = new HashMap<>();
    private final Set<NodeId> finished = new HashSet<>();
    private final List<Note> notes = new ArrayList<>();

    enum Operation {
        INITIALISE,
        PROMOTE,
        START_AS_PRIMARY,
        STOP,
        END,
        CLONE,
        REWIND,
        /** An injected fault rather than an operation of an agent. */
        FAULT
    }

    /**
     * The start or the end of a clone, a rewind or an initialization.
     *
     * @param from the node whose data is copied
     * @param isDone empty at the start; at the end, whether the operation succeeded
     */
    record Note(NodeId node, Operation operation, Optional<NodeId> from, Optional<Boolean> isDone) {}

    OperationNotes() {
        this(Parts.REAL);
    }

    OperationNotes(Parts like) {
        this.like = like;
    }

    @Override
    public PolicyMode policyMode() {
        return like.policyMode();
    }

    @Override
    public boolean hasSites() {
        return like.hasSites();
    }

    @Override
    public boolean isEager() {
        return like.isEager();
    }

    @Override
    public boolean isWalLossHidden() {
        return like.isWalLossHidden();
    }

    @Override
    public int format() {
        return like.format();
    }

    @Override
    public PostgresServer server(Host host, PostgresServer real) {
        return new RecordingServer(host.id(), real);
    }

    @Override
    public void agentDied(Host host) {
        finished.add(host.id());
    }

    /** Records a fault, so that changes to this server in the same event are not traced a second time. */
    void fault(NodeId node) {
        inProgress.put(node, Operation.FAULT);
        finished.add(node);
    }

    Optional<Operation> inProgress(NodeId node) {
        return Optional.ofNullable(inProgress.get(node));
    }

    /** Returns and clears the notes recorded since the last call. */
    List<Note> drain() {
        List<Note> drained = List.copyOf(notes);
        notes.clear();
        return drained;
    }

    /** Forgets the finished operations. Called after all observers have processed the last event. */
    void clearFinished() {
        inProgress.keySet().removeAll(finished);
        finished.clear();
    }

    private final class RecordingServer extends ServerWrapper implements ForwardingRestartSteps {
        private final NodeId node;

        RecordingServer(NodeId node, PostgresServer real) {
            super(real);
            this.node = node;
        }

        private <T> T during(Operation operation, Supplier<T> call) {
            inProgress.put(node, operation);
            finished.remove(node);
            T result = call.get();
            finished.add(node);
            return result;
        }

        private ActionResult<Void> noted(
                Operation operation, Optional<NodeId> from, Supplier<ActionResult<Void>> call) {
            notes.add(new Note(node, operation, from, Optional.empty()));
            ActionResult<Void> result = during(operation, call);
            notes.add(new Note(node, operation, from, Optional.of(result instanceof ActionResult.Done<Void>)));
            return result;
        }

        @Override
        public ActionResult<Void> initialise(Duration deadline) {
            return noted(Operation.INITIALISE, Optional.empty(), () -> super.initialise(deadline));
        }

        @Override
        public ActionResult<Promoted> promote(
                Timeline timeline, Epoch epoch, SyncSet set, BooleanSupplier isLeaseSafe, Duration deadline) {
            return during(Operation.PROMOTE, () -> super.promote(timeline, epoch, set, isLeaseSafe, deadline));
        }

        @Override
        public ActionResult<WalPosition> shutDown(Duration deadline) {
            return during(Operation.STOP, () -> super.shutDown(deadline));
        }

        @Override
        public ActionResult<WalPosition> stopFast(Duration deadline) {
            return during(Operation.STOP, () -> super.stopFast(deadline));
        }

        @Override
        public Optional<RestartSteps> restartSteps() {
            return Optional.of(this);
        }

        @Override
        public RestartSteps target() {
            return super.restartSteps().orElseThrow();
        }

        @Override
        public ActionResult<WalPosition> stopForRestart(Duration deadline) {
            return during(
                    Operation.STOP, () -> super.restartSteps().orElseThrow().stopForRestart(deadline));
        }

        @Override
        public ActionResult<Void> startAsPrimary(WalPosition served, BooleanSupplier isLeaseSafe, Duration deadline) {
            return during(
                    Operation.START_AS_PRIMARY,
                    () -> super.restartSteps().orElseThrow().startAsPrimary(served, isLeaseSafe, deadline));
        }

        @Override
        public ActionResult<Void> cloneFrom(Upstream upstream, Duration deadline, Runnable begins) {
            return noted(
                    Operation.CLONE, Optional.of(upstream.node()), () -> super.cloneFrom(upstream, deadline, begins));
        }

        @Override
        public ActionResult<Void> rewindTo(Upstream upstream, Duration deadline) {
            return noted(Operation.REWIND, Optional.of(upstream.node()), () -> super.rewindTo(upstream, deadline));
        }

        @Override
        public boolean kill(Duration deadline) {
            return during(Operation.END, () -> super.kill(deadline));
        }
    }
}
