package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.postgres.datadir.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Detects a WAL segment that a starting server needs but does not have. Behind the fence the server has no upstream to
 * fetch it from, and would wait forever. The title of the startup process names the segment while it is neither in the
 * archive nor in pg_wal. During normal replay, the title shows "recovering" and a changing segment instead. An instance
 * is used for one start.
 */
final class AwaitedWal {
    private static final Pattern WAITS = Pattern.compile("\\bstartup +waiting for ([0-9A-F]{24})\\b");

    /**
     * How long the server may wait for one segment. By default PostgreSQL retries after 5s
     * ({@code wal_retrieve_retry_interval}).
     */
    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(12);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final ServerProcesses processes;
    private Deadline nextPoll = Deadline.in(Duration.ZERO);
    private Deadline timeout = Deadline.in(WAIT_TIMEOUT);
    private Optional<String> awaited = Optional.empty();

    AwaitedWal(ServerProcesses processes) {
        this.processes = processes;
    }

    /** Returns the segment that the server has been waiting for longer than the timeout, if any. */
    Optional<String> missingSegment() {
        if (nextPoll.hasPassed()) {
            nextPoll = Deadline.in(POLL_INTERVAL);
            Optional<String> now = processes.all().stream()
                    .flatMap(pid -> segmentInTitle(String.join(" ", ProcessStatus.argumentsOf(pid))).stream())
                    .findAny();
            if (!now.equals(awaited)) {
                awaited = now;
                timeout = Deadline.in(WAIT_TIMEOUT);
            }
        }
        return awaited.filter(segment -> timeout.hasPassed());
    }

    static Optional<String> segmentInTitle(String title) {
        Matcher waits = WAITS.matcher(title);
        return waits.find() ? Optional.of(waits.group(1)) : Optional.empty();
    }
}
