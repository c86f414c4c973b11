package io.quorate.agent.postgres.session;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Detects logins that are blocked by a lock. Every login reads system catalogs, and waits if another session has locked
 * one exclusively (VACUUM FULL, REINDEX, LOCK TABLE), while existing sessions continue. A standby takes the same lock
 * through WAL. If the primary is lost at that moment, the standby keeps the lock until WAL from the next primary
 * releases it. PostgreSQL shows a lock wait in the process title.
 */
final class LockedLogins {
    private static final Pattern WAITS = Pattern.compile("\\[local\\] (authentication|startup) waiting$");
    private static final Duration PROBE = Duration.ofMillis(300);

    private final ServerFiles files;
    private final Path socket;

    LockedLogins(ServerFiles files, Path socket) {
        this.files = files;
        this.socket = socket;
    }

    /**
     * Returns a rejection if a login over the private socket got no response because of a lock. Returns empty if the
     * postmaster does not respond either, because the server is then unresponsive.
     */
    Optional<RefusedByServer> refusal() {
        if (!waiting()) {
            return Optional.empty();
        }
        try {
            ClientProbe.ask(socket, Deadline.in(PROBE), Optional::empty);
            return Optional.of(RefusedByServer.byLock());
        } catch (SQLException silent) {
            return Optional.empty();
        }
    }

    private boolean waiting() {
        return postmaster().flatMap(ProcessHandle::of).stream()
                .flatMap(ProcessHandle::children)
                .anyMatch(child -> WAITS.matcher(String.join(" ", ProcessStatus.argumentsOf(child.pid()))
                                .stripTrailing())
                        .find());
    }

    private Optional<Long> postmaster() {
        try {
            return RawText.read(files.data().resolve("postmaster.pid"))
                    .lines()
                    .findFirst()
                    .map(String::strip)
                    .filter(line -> line.matches("[0-9]{1,10}"))
                    .map(Long::valueOf);
        } catch (IOException none) {
            return Optional.empty();
        }
    }
}
