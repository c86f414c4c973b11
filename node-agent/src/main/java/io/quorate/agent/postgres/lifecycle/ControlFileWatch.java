package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ControlData;
import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** What the control file tells of a server that cannot be asked. Used by one thread. */
public final class ControlFileWatch {
    private static final Duration SETTLED = Duration.ofSeconds(1);

    private final ServerContext on;
    private Optional<FileTime> readAt = Optional.empty();
    private Optional<ControlData> last = Optional.empty();

    public ControlFileWatch(ServerContext on) {
        this.on = on;
    }

    /** Of a server that was shut down as a primary. One that has crashed costs no program: others wait to hear of it. */
    public Optional<WalPosition> endOfWal(Deadline deadline) throws InterruptedException {
        try {
            if (!DataDirectoryLook.mayBeShutDown(Files.readAllBytes(on.files().control()))) {
                return Optional.empty();
            }
        } catch (IOException unreadable) {
            return Optional.empty();
        }
        return read(deadline).filter(ControlData::isShutDownAsPrimary).map(ControlData::checkpoint);
    }

    /** Asks pg_controldata only when the control file has changed; empty when it cannot be read. */
    public Optional<ControlData> read(Deadline deadline) throws InterruptedException {
        try {
            FileTime changed = Files.getLastModifiedTime(on.files().control());
            if (!readAt.equals(Optional.of(changed))) {
                // Two changes may have one time: what has just been written is read once more.
                boolean isSettled = changed.toInstant().plus(SETTLED).isBefore(Instant.now());
                last = Optional.of(on.programs().controlData(on.files().data(), deadline));
                readAt = Optional.of(changed).filter(time -> isSettled);
            }
            return last;
        } catch (IOException | OperationFailed e) {
            return Optional.empty();
        }
    }
}
