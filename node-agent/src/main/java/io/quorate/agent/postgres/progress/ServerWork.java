package io.quorate.agent.postgres.progress;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ProcessWork;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.Problems;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Extends a deadline while PostgreSQL's own processes work, and shows their progress in the status until it is closed. It reads {@code /proc},
 * because a server that is starting or shutting down accepts no connections. Used by one thread at a time.
 */
public final class ServerWork implements AutoCloseable {
    /**
     * Matches the titles of the startup process and the checkpointer. A title has the form
     * {@code postgres: [cluster_name: ]TYPE [activity]}.
     */
    private static final Pattern STARTUP_OR_CHECKPOINTER = Pattern.compile(": (startup|checkpointer)( .*)?$");

    private static final Pattern WAL_SENDER = Pattern.compile(": walsender ");
    private static final Pattern SEGMENT = Pattern.compile(": startup +recovering ([0-9A-F]{24})");

    /**
     * The delay before the first measurement. Most operations finish sooner and are never measured, so a failover does
     * not wait for a scan of {@code /proc}.
     */
    private static final Duration BEFORE_FIRST_MEASUREMENT = Duration.ofSeconds(1);

    private static final Duration BETWEEN_SCANS = Duration.ofSeconds(2);

    private final ServerContext context;
    private final Pattern titles;
    private final Problems.ProgressNote note;
    private final ProcessWork work = new ProcessWork(this::processes);
    private final Deadline firstMeasurement = Deadline.in(BEFORE_FIRST_MEASUREMENT);
    private Deadline nextScan = Deadline.in(Duration.ZERO);
    private List<Long> processes = List.of();
    private Optional<String> segment = Optional.empty();

    private ServerWork(ServerContext context, String operation, Pattern titles) {
        this.context = context;
        this.titles = titles;
        this.note = context.problems().progressOf(operation);
    }

    /** Watches the startup process and the checkpointer, which perform recovery, promotion, checkpoints and the shutdown checkpoint. */
    public static ServerWork of(ServerContext context, String operation) {
        return new ServerWork(context, operation, STARTUP_OR_CHECKPOINTER);
    }

    /** Watches the processes that send the remaining WAL to the standbys at the end of a shutdown. */
    public static ServerWork ofWalSenders(ServerContext context) {
        return new ServerWork(context, "sending WAL", WAL_SENDER);
    }

    /** Returns a deadline of the same length that is extended by the work. The given deadline is extended with it. */
    public Deadline extend(Deadline deadline) {
        return deadline.extendedBy(this::measure);
    }

    private Optional<?> measure() {
        if (!firstMeasurement.hasPassed()) {
            return Optional.empty();
        }
        try {
            segment = replayedSegment().or(() -> segment);
        } catch (UncheckedIOException unknown) {
            return Optional.empty();
        }
        Optional<Long> intervals = work.measure();
        note.show(segment.map(name -> "replaying WAL segment " + name + ", ").orElse("") + (work.bytesWritten() >> 20)
                + " MB written");
        return intervals.map(count -> List.of(count, segment));
    }

    private Optional<String> replayedSegment() {
        return processes().stream()
                .map(pid -> SEGMENT.matcher(title(pid)))
                .filter(Matcher::find)
                .map(found -> found.group(1))
                .findFirst();
    }

    /**
     * Returns the processes to measure. Until the postmaster has started a child process, it is measured itself,
     * because it allocates shared memory and removes temporary files.
     */
    private List<Long> processes() {
        if (nextScan.hasPassed()) {
            List<Long> all = context.processes().all();
            processes = all.size() == 1
                    ? all
                    : all.stream()
                            .filter(pid -> titles.matcher(title(pid)).find())
                            .toList();
            nextScan = Deadline.in(BETWEEN_SCANS);
        }
        return processes;
    }

    private static String title(long pid) {
        return String.join(" ", ProcessStatus.argumentsOf(pid)).strip();
    }

    @Override
    public void close() {
        note.close();
    }
}
