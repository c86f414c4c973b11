package io.quorate.agent.core.loop;

import io.quorate.agent.core.loop.FakeSteps.Step;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** A fake server that a test can block, fail or disconnect. */
public abstract class ControllableServer extends CountedServer {
    final Freeze freeze = new Freeze();
    final FakeSteps steps;
    final FakeHang hang = new FakeHang();
    final FakeSenders senders = new FakeSenders();

    private volatile List<Remark> progress = List.of();
    private volatile Optional<SlotReport> slots = Optional.empty();

    ControllableServer(FakeServers world, NodeId node) {
        super(world);
        steps = new FakeSteps(node.name(), freeze);
    }

    /** Sets the progress notes. A recovery advances while there is one. */
    final void report(String... notes) {
        progress =
                Stream.of(notes).map(ProblemCode.OPERATION_IN_PROGRESS::remark).toList();
    }

    final void report(Remark note) {
        progress = List.of(note);
    }

    @Override
    public final Remarks remarks() {
        return new Remarks(
                        Optional.empty(),
                        problems().stream().map(ProblemCode.UNKNOWN::remark).toList(),
                        progress,
                        false)
                .withSlots(slots);
    }

    final void report(SlotReport report) {
        slots = Optional.of(report);
    }

    @Override
    public final ActionResult<List<String>> protectedSlots(Duration deadline) {
        return ActionResult.done(slots.orElse(SlotReport.NONE).names(SlotReport.Status.PROTECTED));
    }

    @Override
    public final boolean isRecoveryAdvancing() {
        return !progress.isEmpty();
    }

    @Override
    public final ActionResult<Void> checkpoint(Duration deadline, BooleanSupplier mayContinue) {
        ActionResult<Void> result = checkpoint(deadline);
        return mayContinue.getAsBoolean() ? result : ActionResult.failed("checkpoint: cancelled");
    }

    /** Blocks the next call that reaches this step. */
    final Gate holdAt(Step step) {
        return steps.holdAt(step);
    }

    /** Fails the next call that reaches this step. */
    final void failAt(Step step) {
        steps.failAt(step);
    }

    /** Returns the control for blocking calls, and for failing them repeatedly. */
    final FakeSteps steps() {
        return steps;
    }

    /** Returns the control that blocks every call of the agent. */
    final Freeze freeze() {
        return freeze;
    }

    /** Returns the control that makes this server hang until it is killed or resumed. */
    final FakeHang hang() {
        return hang;
    }

    /** Returns the control for what this server sends to its standbys as a primary. */
    final FakeSenders senders() {
        return senders;
    }
}
