package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.LockFile;
import io.quorate.agent.postgres.config.ServerContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * PostgreSQL refuses to start when the process number in a left-over lock file belongs to any process today: after a restart of the
 * machine or container, or while the dead postmaster has not been collected. So it does when there is no number, as after a loss of power.
 */
final class LeftOverLocks {
    private final ServerContext on;

    LeftOverLocks(ServerContext on) {
        this.on = on;
    }

    /** Does nothing while a process of this data directory exists; without one, the locks are nobody's. */
    void remove() throws IOException {
        if (!on.processes().all().isEmpty()) {
            return;
        }
        String socket = on.files().socket(on.settings().port()).toString();
        on.writer().delete(Path.of(socket));
        on.writer().delete(Path.of(socket + ".lock"));
        Optional<LockFile> lock = LockFile.read(on.files().data());
        boolean isInTheWay = lock.isPresent()
                && lock.get()
                        .pid()
                        .map(pid -> ProcessHandle.of(pid).isPresent())
                        .orElse(true);
        if (isInTheWay) {
            on.writer().delete(LockFile.in(on.files().data()));
        }
    }
}
