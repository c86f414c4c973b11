package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.datadir.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The WAL that a starting server cannot do without and does not have: behind the fence it has nobody to get it from, and would wait for ever.
 * Its startup process names the segment in its title for as long as it is neither in the archive nor here. One that replays
 * goes from segment to segment, and says that it recovers them. For one start.
 */
final class AwaitedWal {
    private static final Pattern WAITS = Pattern.compile("\\bstartup +waiting for ([0-9A-F]{24})\\b");

    /** PostgreSQL looks again after 5 s ({@code wal_retrieve_retry_interval}), unless it is told otherwise. */
    private static final Duration PATIENCE = Duration.ofSeconds(12);

    private static final Duration BETWEEN_LOOKS = Duration.ofMillis(200);

    private final ServerProcesses processes;
    private Deadline nextLook = Deadline.in(Duration.ZERO);
    private Deadline patience = Deadline.in(PATIENCE);
    private Optional<String> awaited = Optional.empty();

    AwaitedWal(ServerProcesses processes) {
        this.processes = processes;
    }

    /** The segment, when it has been waited for long enough. */
    Optional<String> inVain() {
        if (nextLook.hasPassed()) {
            nextLook = Deadline.in(BETWEEN_LOOKS);
            Optional<String> now = processes.all().stream()
                    .flatMap(pid -> in(String.join(" ", ProcessStatus.argumentsOf(pid))).stream())
                    .findAny();
            if (!now.equals(awaited)) {
                awaited = now;
                patience = Deadline.in(PATIENCE);
            }
        }
        return awaited.filter(segment -> patience.hasPassed());
    }

    static Optional<String> in(String title) {
        Matcher waits = WAITS.matcher(title);
        return waits.find() ? Optional.of(waits.group(1)) : Optional.empty();
    }
}
