package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;

/** Forwards every simulation event to every {@link Invariant}. */
final class Checks implements Invariant {
    private final List<Invariant> all;

    Checks(World world) {
        all = new ArrayList<>(List.of(
                world.guarantees(),
                world.coverage(),
                new Moments(world.coverage()::onMoment),
                world.overlaps(),
                world.restarts(),
                world.walLoss(),
                new StartedByHandIsReadOnly(),
                new OneWritablePrimary(world),
                new DeadlineWithinLease(world),
                new AcknowledgedInOrder(world),
                new LossIsBounded(world),
                new NothingAcknowledgedLost(world),
                new NothingSeenLost(world),
                new ElectionsAreNotDelayed(world),
                new PromotedAsHolder(world),
                new OneHolderPerEpoch(world),
                new IncompleteDataNeverStarted(world)));
    }

    /** Registers an additional listener. */
    void addListener(Invariant listener) {
        all.add(listener);
    }

    /** Disables all invariants. No guarantees apply to servers that no agent manages and that no Raft log records. */
    void disableAll() {
        all.clear();
    }

    @Override
    public void check() {
        for (Invariant invariant : all) {
            invariant.check();
        }
    }

    @Override
    public void promotionCalled(NodeId node, Epoch epoch) {
        all.forEach(invariant -> invariant.promotionCalled(node, epoch));
    }

    @Override
    public void becameWritable(SimPostgres primary) {
        all.forEach(invariant -> invariant.becameWritable(primary));
    }

    @Override
    public void timelineContinued(SimPostgres primary) {
        all.forEach(invariant -> invariant.timelineContinued(primary));
    }

    @Override
    public void restartStepCompleted(Moment step) {
        all.forEach(invariant -> invariant.restartStepCompleted(step));
    }

    @Override
    public void policyStepCompleted(Moment step) {
        all.forEach(invariant -> invariant.policyStepCompleted(step));
    }

    @Override
    public void startedByHand(SimPostgres server) {
        all.forEach(invariant -> invariant.startedByHand(server));
    }

    @Override
    public void admitted(SimPostgres server) {
        all.forEach(invariant -> invariant.admitted(server));
    }

    @Override
    public void writeStarted(SimPostgres primary, Wal write) {
        all.forEach(invariant -> invariant.writeStarted(primary, write));
    }

    @Override
    public void acknowledged(SimPostgres primary, Wal write) {
        all.forEach(invariant -> invariant.acknowledged(primary, write));
    }

    @Override
    public void cancelled(Wal write) {
        all.forEach(invariant -> invariant.cancelled(write));
    }

    @Override
    public void read(SimPostgres primary, Wal upTo) {
        all.forEach(invariant -> invariant.read(primary, upTo));
    }

    @Override
    public void published(NodeStatus status) {
        all.forEach(invariant -> invariant.published(status));
    }

    @Override
    public void committed(ClusterCommand command) {
        all.forEach(invariant -> invariant.committed(command));
    }
}
