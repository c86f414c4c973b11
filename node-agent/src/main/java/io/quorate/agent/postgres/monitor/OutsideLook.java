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
 * A server that answers and lets the agent not in, seen by what it and the agent have written.
 *
 * <p>That it is a primary rests on its control file. PostgreSQL writes there that it is in production right after it has let the first session
 * write, and that it is in recovery before it lets anybody in; a running server never goes back into recovery. The timeline stands
 * there from the end of recovery on (CreateEndOfRecoveryRecord). While that cannot be read, what it said of the same postmaster holds.
 *
 * <p>Epoch, upstream and admission are what the agent has last told the server in its files: each start writes them anew, and each change is
 * followed by a reload.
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
