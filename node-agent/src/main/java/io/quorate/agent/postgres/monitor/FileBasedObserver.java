package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.postgres.config.EpochSetting;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.format.ControlData;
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
final class FileBasedObserver {
    private final ServerContext context;
    private final ControlFileWatch control;
    private final WriteWatch writes;
    private Optional<Long> primary = Optional.empty();

    FileBasedObserver(ServerContext context, ControlFileWatch control, WriteWatch writes) {
        this.context = context;
        this.control = control;
        this.writes = writes;
    }

    ServerObservation observe(DirectoryFacts facts, long postmaster, Deadline deadline)
            throws IOException, InterruptedException {
        Optional<ControlData> controlData = control.read(deadline);
        if (controlData.isPresent()) {
            primary = controlData.filter(ControlData::isInProduction).map(data -> postmaster);
        }
        boolean isPrimary = primary.equals(Optional.of(postmaster));
        boolean writesHang = isPrimary && writes.isStuckWithoutSession(postmaster);
        return facts.with(
                isPrimary ? ServerProcess.REFUSING_PRIMARY : ServerProcess.REFUSING,
                Optional.of(postmaster),
                controlData.filter(data -> isPrimary).map(FileBasedObserver::lastKnown),
                isPrimary
                        ? ReceiverState.STOPPED
                        : new ReceiverState(context.live().upstream(), true, false),
                EpochSetting.lastIn(context.files().epoch()),
                context.live().isAdmissionOpen(),
                writesHang);
    }

    private static WalPosition lastKnown(ControlData data) {
        return data.recoveryEnd().orElse(data.checkpoint());
    }
}
