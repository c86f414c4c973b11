package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.ControlFile;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.util.Optional;

/** Reads the control file of a server that cannot be queried. */
public final class ControlFileWatch {

    private final ServerContext context;

    public ControlFileWatch(ServerContext context) {
        this.context = context;
    }

    /**
     * Returns the end of the WAL if the server was shut down cleanly as a primary. After a crash pg_controldata is not
     * run, because other nodes are waiting for the crash to be reported.
     */
    public Optional<WalPosition> endOfWal(Deadline deadline) throws InterruptedException {
        try {
            if (!ControlFile.mayBeShutDown(
                    SmallFiles.readAllBytes(context.files().control()))) {
                return Optional.empty();
            }
        } catch (IOException unreadable) {
            return Optional.empty();
        }
        return read(deadline).filter(ControlData::isShutDownAsPrimary).map(ControlData::checkpoint);
    }

    /**
     * Returns the control data, or empty if it cannot be read. Runs pg_controldata only if the control file has
     * changed.
     */
    public Optional<ControlData> read(Deadline deadline) throws InterruptedException {
        try {
            return Optional.of(context.programs().currentControlData(deadline));
        } catch (IOException | OperationFailed e) {
            return Optional.empty();
        }
    }
}
