package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.format.ControlFile;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Reads and caches the control file of a server that cannot be queried. Only one thread may use an instance. */
public final class ControlFileWatch {
    private static final Duration SETTLED = Duration.ofSeconds(1);

    private final ServerContext context;
    private Optional<FileTime> readAt = Optional.empty();
    private Optional<ControlData> last = Optional.empty();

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
            FileTime changed = Files.getLastModifiedTime(context.files().control());
            if (!readAt.equals(Optional.of(changed))) {
                // Two changes may have the same modification time, so a file that was just written is read again next
                // time.
                boolean isSettled = changed.toInstant().plus(SETTLED).isBefore(Instant.now());
                last = Optional.of(
                        context.programs().controlData(context.files().data(), deadline));
                readAt = Optional.of(changed).filter(time -> isSettled);
            }
            return last;
        } catch (IOException | OperationFailed e) {
            return Optional.empty();
        }
    }
}
