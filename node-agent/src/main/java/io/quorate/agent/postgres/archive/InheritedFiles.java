package io.quorate.agent.postgres.archive;

import io.quorate.agent.postgres.access.Deadline;
import io.quorate.agent.postgres.access.OperationFailed;
import io.quorate.agent.postgres.access.ServerSession;
import io.quorate.agent.postgres.access.WalSegments;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.process.ProgramRun;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * What PostgreSQL's archiver is to take though this server has not written it. Some of it may be in the archive, and many an archive refuses what it
 * has: the archiver would try such a file for ever, and nothing after it. So one that fails is taken back until the archive has taken another
 * segment, and then tried once more. What fails again is there, for all that can be told: unless the command
 * {@linkplain ArchiveCommand#tellsWhatItHas tells}, which is asked then.
 */
final class InheritedFiles {
    /** What the archiver fails with now, what it has archived last, how many, and by which command. */
    static final String ARCHIVER = "SELECT CASE WHEN last_failed_time > COALESCE(last_archived_time, '-infinity')"
            + " THEN last_failed_wal END, last_archived_wal, archived_count,"
            + " current_setting('archive_command') FROM pg_stat_archiver";

    private static final String WRITE = "SELECT pg_logical_emit_message(false, 'quorate', 'archive')";
    private static final String NEXT_SEGMENT = "SELECT pg_switch_wal()";

    private static final String TOPIC = "inherited WAL";
    private static final Duration ASKING = Duration.ofMinutes(1);

    private final ServerContext on;
    private final WalSegments wal;
    private final Set<String> waiting = new TreeSet<>();

    /** Those that were taken back, with how many files had been archived then. A crash of the server begins that count anew. */
    private final Map<String, Long> refused = new HashMap<>();

    private final Set<String> triedAgain = new TreeSet<>();

    InheritedFiles(ServerContext on) {
        this.on = on;
        this.wal = new WalSegments(on.files().wal());
    }

    /** This node is primary no more, or anew. */
    void close() {
        on.problems().report(TOPIC, List.of());
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    void handOver(ServerSession session, Collection<String> names)
            throws IOException, SQLException, InterruptedException {
        if (names.isEmpty()) {
            return;
        }
        for (String name : names) {
            wal.await(on.writer(), name);
            waiting.add(name);
        }
        new Archiver(on).wake(session);
    }

    /** Returns what is taken for archived, since the archive takes other files and not this one. */
    List<String> look(ServerSession session) throws IOException, SQLException, InterruptedException {
        List<Optional<String>> archiver = session.row(ARCHIVER);
        long archived = Long.parseLong(archiver.get(2).orElse("0"));
        boolean takesSegments =
                archiver.get(1).filter(name -> name.matches(WalSegments.NAME)).isPresent();
        waiting.removeIf(name -> wal.isArchived(name) || !wal.isThere(name));
        refused.keySet().retainAll(waiting);
        if (waiting.isEmpty()) {
            close();
        }
        Optional<String> failing = archiver.get(0).filter(waiting::contains);
        if (failing.isPresent()) {
            // PostgreSQL itself has it wait again at a checkpoint.
            wal.forget(failing.get());
            if (refused.isEmpty()) {
                // Where nobody writes, no segment would end.
                session.execute(WRITE);
                session.execute(NEXT_SEGMENT);
            }
            refused.putIfAbsent(failing.get(), archived);
            new Archiver(on).wake(session);
            return List.of();
        }
        List<String> proved = refused.entrySet().stream()
                .filter(each -> takesSegments && archived != each.getValue())
                .map(Map.Entry::getKey)
                .toList();
        refused.keySet().removeAll(proved);
        return judge(session, proved, archiver.get(3).orElse(""));
    }

    /** @param names of those that were refused before the archive took another file */
    private List<String> judge(ServerSession session, List<String> names, String command)
            throws IOException, SQLException, InterruptedException {
        List<String> twice = new ArrayList<>();
        List<String> again = new ArrayList<>();
        names.forEach(name -> (triedAgain.add(name) ? again : twice).add(name));
        handOver(session, again);
        List<String> there = new ArrayList<>();
        Deadline deadline = Deadline.in(ASKING);
        for (String name : twice) {
            if (ArchiveCommand.tellsWhatItHas(command)) {
                ask(command, name, deadline).ifPresent(there::add);
            } else {
                settle(name);
                there.add(name);
            }
        }
        return there;
    }

    /**
     * By the command itself, because the archiver does not tell its exit code. One that is neither taken nor there goes round once more. Returns the
     * name if the archive has another file of it.
     */
    private Optional<String> ask(String command, String name, Deadline deadline)
            throws IOException, InterruptedException {
        String line = ArchiveCommand.of(command, on.files().wal().resolve(name).toString(), name);
        ProgramRun run;
        try {
            run = on.programs().archive(line, deadline);
        } catch (OperationFailed e) {
            wal.await(on.writer(), name);
            throw new IOException(e.getMessage(), e);
        }
        if (run.isSuccess() || (!run.isTimedOut() && ArchiveCommand.saysThatItHas(command, run.exitCode()))) {
            settle(name);
            return run.isSuccess() ? Optional.empty() : Optional.of(name);
        }
        wal.await(on.writer(), name);
        String problem = "the archive takes other files and not " + name + ", which a primary before this one has"
                + " left: a recovery from an earlier base backup ends there. It is tried again; PostgreSQL's log says"
                + " why it fails";
        on.problems().report(TOPIC, List.of(problem));
        return Optional.empty();
    }

    private void settle(String name) throws IOException {
        wal.markArchived(on.writer(), name);
        waiting.remove(name);
    }
}
