package io.quorate.agent.postgres.monitor;

import io.quorate.agent.observation.ReceiverState;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.postgres.config.EpochSetting;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ControlData;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.lifecycle.ControlFileWatch;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.util.Optional;

/**
 * Observes a server that responds but rejects the agent's connections, using the files that the server and the agent
 * have written.
 *
 * <p>The control file shows whether the server is a primary. PostgreSQL records "in production" there right after it
 * allows the first session to write, and records that it is in recovery before it accepts any connection. A running
 * server never returns to recovery. The control file contains the timeline from the end of recovery onward
 * (CreateEndOfRecoveryRecord). While the file cannot be read, the last result for the same postmaster applies.
 *
 * <p>The epoch, the upstream and whether clients are accepted come from the configuration files that the agent last
 * wrote. Each start rewrites them, and each change is followed by a reload.
 */
final class OutsideLook {
    private final ServerContext on;
    private final ControlFileWatch control;
    private final WriteWatch writes;
    private Optional<Long> primary = Optional.empty();

    OutsideLook(ServerContext on, ControlFileWatch control, WriteWatch writes) {
        this.on = on;
        this.control = control;
        this.writes = writes;
    }

    ServerObservation take(DirectoryFacts facts, long postmaster, Deadline deadline)
            throws IOException, InterruptedException {
        Optional<ControlData> told = control.read(deadline);
        if (told.isPresent()) {
            primary = told.filter(ControlData::isInProduction).map(data -> postmaster);
        }
        boolean isPrimary = primary.equals(Optional.of(postmaster));
        boolean writesHang = isPrimary && writes.isStuckUnseen(postmaster);
        return facts.with(
                isPrimary ? ServerProcess.REFUSING_PRIMARY : ServerProcess.REFUSING,
                Optional.of(postmaster),
                told.filter(data -> isPrimary).map(OutsideLook::lastKnown),
                isPrimary ? ReceiverState.CUT : new ReceiverState(on.live().upstream(), true, false),
                EpochSetting.lastIn(on.files().epoch()),
                on.live().isAdmissionOpen(),
                writesHang);
    }

    private static WalPosition lastKnown(ControlData data) {
        return data.recoveryEnd().orElse(data.checkpoint());
    }
}
