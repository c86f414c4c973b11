package io.quorate.agent.postgres.session;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Every login reads system catalogs, and waits where somebody has locked one for himself (VACUUM FULL, REINDEX, LOCK TABLE), while all that
 * are in go on. A standby has the same lock by WAL, and keeps it when the primary is lost in that moment: until WAL of the next one takes it back.
 * PostgreSQL says in a process's title that it waits for a lock.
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

    /** After a login by the private socket that had no answer. Empty where the postmaster does not answer either: then that is silence. */
    Optional<RefusedByServer> refusal() {
        if (!waiting()) {
            return Optional.empty();
        }
        try {
            ClientProbe.ask(socket, Deadline.in(PROBE));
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
        try (Stream<String> lines = Files.lines(files.data().resolve("postmaster.pid"))) {
            return lines.findFirst()
                    .map(String::strip)
                    .filter(line -> line.matches("[0-9]{1,10}"))
                    .map(Long::valueOf);
        } catch (IOException none) {
            return Optional.empty();
        }
    }
}
