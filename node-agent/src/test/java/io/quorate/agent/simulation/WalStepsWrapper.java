package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.PostgresServer;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.core.server.WalSteps;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Delegates the {@link WalSteps} of another server. An injected bug overrides one of the methods. */
public class WalStepsWrapper extends ServerWrapper implements WalSteps {
    private final WalSteps steps;

    WalStepsWrapper(PostgresServer real) {
        super(real);
        this.steps = real.walSteps().orElseThrow();
    }

    @Override
    public Optional<WalSteps> walSteps() {
        return Optional.of(this);
    }

    @Override
    public Optional<FlushedWal> flushed() {
        return steps.flushed();
    }

    @Override
    public void recordFlushed(FlushedWal flushed) {
        steps.recordFlushed(flushed);
    }

    @Override
    public List<WalPosition> forksOf(Timeline timeline) {
        return steps.forksOf(timeline);
    }

    @Override
    public Optional<Incarnation> damagedIncarnation() {
        return steps.damagedIncarnation();
    }

    @Override
    public ActionResult<Void> markDamaged() {
        return steps.markDamaged();
    }

    @Override
    public ActionResult<Void> acceptDamage() {
        return steps.acceptDamage();
    }

    @Override
    public ActionResult<Void> finishReplay(BooleanSupplier isLeaseSafe, Duration stallLimit) {
        return steps.finishReplay(isLeaseSafe, stallLimit);
    }

    @Override
    public ActionResult<Optional<WalPosition>> recoveryEnd(Duration stableFor, Duration deadline) {
        return steps.recoveryEnd(stableFor, deadline);
    }

    @Override
    public ActionResult<Boolean> isInsideRecord(WalPosition start, Lsn flushed, Duration deadline) {
        return steps.isInsideRecord(start, flushed, deadline);
    }

    @Override
    public ActionResult<Map<NodeId, WalPosition>> positionsOf(List<Upstream> standbys, Duration deadline) {
        return steps.positionsOf(standbys, deadline);
    }
}
