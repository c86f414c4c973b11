package io.quorate.agent.simulation;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.Promoted;
import io.quorate.agent.core.server.RestartSteps;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Forwards the steps of a promotion without recovery, for wrappers that change only the restart in place. */
interface ForwardingRestartSteps extends RestartSteps {
    RestartSteps target();

    @Override
    default ActionResult<Optional<WalPosition>> lockCleanShutdown(Duration deadline) {
        return target().lockCleanShutdown(deadline);
    }

    @Override
    default ActionResult<Optional<WalPosition>> holdCleanShutdown(Duration deadline) {
        return target().holdCleanShutdown(deadline);
    }

    @Override
    default ActionResult<Void> promiseWhileDown(Epoch promised, WalPosition end, Duration deadline) {
        return target().promiseWhileDown(promised, end, deadline);
    }

    @Override
    default ActionResult<Promoted> promoteWithoutRecovery(
            WalPosition end, Timeline timeline, Epoch epoch, BooleanSupplier isLeaseSafe, Duration deadline) {
        return target().promoteWithoutRecovery(end, timeline, epoch, isLeaseSafe, deadline);
    }
}
