package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.ProcessWork;
import io.quorate.agent.os.Progress;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Tracks the sessions that must exit before a stopping server can write its shutdown checkpoint. */
final class StoppingSessions {
    /** How long the remaining processes may neither exit nor work. Dropping temporary tables and removing files count as work. */
    private static final Duration EXIT_STALL_LIMIT = Duration.ofSeconds(3);

    private static final int MOST_MEASURED = 50;
    private static final int MOST_NAMED = 10;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(1);

    /** Matches the processes that keep running until the shutdown checkpoint or longer. */
    private static final Pattern OTHERS =
            Pattern.compile(": (checkpointer|archiver|walsender|io worker|logger|syslogger|stats collector)( .*)?$");

    private final ServerContext context;
    private final Map<Long, String> known;
    private Set<Long> left = Set.of();
    private boolean hasPolled;
    private long changes;
    private final Deadline stallTimeout =
            Deadline.afterStall(EXIT_STALL_LIMIT, exitsOr(new ProcessWork(this::remaining)));
    private Deadline nextPoll = Deadline.in(POLL_INTERVAL);

    private StoppingSessions(ServerContext context, Map<Long, String> known) {
        this.context = context;
        this.known = known;
    }

    /**
     * Records the current sessions. Must be called before the stop, because pg_stat_activity cannot be queried
     * afterwards.
     */
    static StoppingSessions of(ServerContext context, Deadline deadline) {
        Map<Long, String> known = new HashMap<>();
        try (ServerSession session = context.sessions().open(deadline.atMost(QUERY_TIMEOUT))) {
            for (List<Optional<String>> row :
                    session.rows("SELECT " + SessionText.COLUMNS + " FROM pg_stat_activity")) {
                row.get(0).ifPresent(pid -> known.put(Long.valueOf(pid), SessionText.of(row)));
            }
        } catch (SQLException silent) {
            // The process titles are used as descriptions instead.
            known.clear();
        }
        return new StoppingSessions(context, known);
    }

    /**
     * Returns the progress that extends the time limit of the whole shutdown: processes that exit or do I/O.
     * Computation alone does not count, because a function that never checks for interrupts computes forever.
     */
    Progress progress() {
        Progress exits = () -> Optional.of(left);
        return exits.or(ProcessWork.ofInputAndOutput(this::remaining));
    }

    private Progress exitsOr(Progress work) {
        return work.or(() -> Optional.of(changes));
    }

    /**
     * Returns a sample of the remaining processes, because there may be thousands and the shutdown is held up by the
     * last few.
     */
    private List<Long> remaining() {
        return left.stream().sorted().limit(MOST_MEASURED).toList();
    }

    /** Returns whether processes remain that have neither exited nor worked for a while. */
    boolean areStuck() {
        if (nextPoll.hasPassed()) {
            nextPoll = Deadline.in(POLL_INTERVAL);
            Set<Long> now = new HashSet<>(context.processes().all());
            context.processes().postmaster().ifPresent(now::remove);
            // The postmaster still forks a child to refuse each connection. Those must not count as progress.
            if (hasPolled) {
                now.retainAll(left);
            }
            hasPolled = true;
            now.removeIf(pid -> OTHERS.matcher(title(pid)).find());
            if (now.isEmpty() || !now.equals(left)) {
                changes++;
            }
            left = now;
        }
        return stallTimeout.hasPassed();
    }

    /** Returns true if the last poll of {@link #areStuck} found no session. */
    boolean haveExited() {
        return hasPolled && left.isEmpty();
    }

    /** Returns a clause that names the remaining sessions, or an empty string if all have exited. */
    String describeRemaining() {
        return left.isEmpty()
                ? ""
                : ", because of "
                        + left.stream()
                                .limit(MOST_NAMED)
                                .map(pid -> known.getOrDefault(pid, "process " + pid + " (" + title(pid) + ")"))
                                .collect(Collectors.joining("; "))
                        + (left.size() > MOST_NAMED ? " and " + (left.size() - MOST_NAMED) + " more" : "");
    }

    private static String title(long pid) {
        return String.join(" ", ProcessStatus.argumentsOf(pid)).strip();
    }
}
