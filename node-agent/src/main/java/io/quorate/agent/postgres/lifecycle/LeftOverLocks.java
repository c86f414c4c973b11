package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.LockFile;
import io.quorate.agent.postgres.config.ServerContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Removes stale lock files. PostgreSQL refuses to start if the process ID in a stale lock file belongs to any existing
 * process, as it may after a restart of the machine or container, or while the dead postmaster has not been reaped. It
 * also refuses if the file has no process ID, as after a power failure.
 */
final class LeftOverLocks {
    private final ServerContext context;

    LeftOverLocks(ServerContext context) {
        this.context = context;
    }

    /**
     * Removes the stale lock files and the socket. Does nothing while any process of this data directory exists,
     * because the locks may then be in use.
     */
    void remove() throws IOException {
        if (!context.processes().all().isEmpty()) {
            return;
        }
        String socket = context.files().socket(context.settings().port()).toString();
        context.writer().delete(Path.of(socket));
        context.writer().delete(Path.of(socket + ".lock"));
        Optional<LockFile> lock = LockFile.read(context.files().data());
        boolean blocksStart = lock.isPresent()
                && lock.get()
                        .pid()
                        .map(pid -> ProcessHandle.of(pid).isPresent())
                        .orElse(true);
        if (blocksStart) {
            context.writer().delete(LockFile.in(context.files().data()));
        }
    }
}
