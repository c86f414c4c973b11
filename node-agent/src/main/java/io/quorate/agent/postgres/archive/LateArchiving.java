package io.quorate.agent.postgres.archive;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.archive.ArchiveProbe.Result;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Archives on a standby what it had not archived when it was primary. PostgreSQL's archiver rests there, all other nodes take for archived what
 * they have received, and soon the files are removed: no base backup from before could be recovered past that gap. What a rewind has removed
 * ({@link RescuedWal}) is archived here, too, whatever the node is by then.
 */
public final class LateArchiving {
    private static final String TOPIC = "late archiving";

    /** Of one file, and of all in one look. */
    private static final Duration LIMIT = Duration.ofMinutes(1);

    /** As PostgreSQL's archiver does after failures. */
    private static final Duration PAUSE = Duration.ofMinutes(1);

    /** A refused file does not hold up the later ones, but so many failures in one pass indicate an outage. */
    private static final int MAX_FAILURES = 8;

    /** With "always" the archiver does it; with "off" nobody wants it. The library is new in 15. */
    private static final String QUESTION =
            "SELECT current_setting('archive_mode') = 'on' AND pg_is_in_recovery(), current_setting('archive_command'),"
                    + " COALESCE(current_setting('archive_library', true), ''), current_setting('archive_mode') <> 'off'";

    private final ServerContext on;
    private final RescuedWal rescued;
    private Optional<Deadline> pause = Optional.empty();

    /** The timeline of the mark when the pause began. Once the next primary has archived what it inherited, a refusal has an explanation. */
    private Optional<Timeline> pausedAt = Optional.empty();

    public LateArchiving(ServerContext on) {
        this.on = on;
        this.rescued = new RescuedWal(on);
    }

    /** A file that waits for the archive. */
    private record Waiting(Path directory, String name, boolean isRescued) {}

    /**
     * Blocks while the user's command runs, a minute at most; what is left then is for the next look.
     *
     * @return what was archived, as sentences
     */
    public List<String> look(ServerSession session)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        new UnconfirmedWal(on).report();
        List<Waiting> waiting = waiting(session);
        if (waiting.isEmpty()) {
            on.problems().report(TOPIC, List.of());
            return List.of();
        }
        Optional<Timeline> marked = new ArchiveMark(on).read().map(WalPosition::timeline);
        if (pause.filter(each -> !each.hasPassed()).isPresent() && marked.equals(pausedAt)) {
            return List.of();
        }
        Deadline deadline = Deadline.in(LIMIT);
        int done = 0;
        Map<Waiting, String> obstacles = new LinkedHashMap<>();
        for (Waiting file : waiting) {
            // Meanwhile it may have become primary, and has an archiver again.
            if (deadline.hasPassed() || obstacles.size() >= MAX_FAILURES || !isWanted(session, file.isRescued())) {
                break;
            }
            Optional<String> obstacle = archive(session, file, deadline);
            obstacle.ifPresent(reason -> obstacles.put(file, reason));
            done += obstacle.isEmpty() ? 1 : 0;
        }
        int left = waiting.size() - done;
        pause = obstacles.isEmpty() ? Optional.empty() : Optional.of(Deadline.in(PAUSE));
        pausedAt = marked;
        on.problems()
                .report(
                        TOPIC,
                        ProblemCode.OWN_WAL_NOT_ARCHIVED,
                        obstacles.entrySet().stream()
                                .limit(1)
                                .map(first -> problem(left, first.getKey(), first.getValue()))
                                .toList());
        return told(done);
    }

    /** The rescued ones are the older ones. */
    private List<Waiting> waiting(ServerSession session) throws IOException, SQLException {
        rescued.release();
        List<Waiting> waiting = new ArrayList<>();
        Optional<Path> place = rescued.place();
        if (place.isPresent()) {
            waiting.addAll(waitingIn(place.get(), true, session));
        }
        waiting.addAll(waitingIn(on.files().wal(), false, session));
        return waiting;
    }

    private static List<Waiting> waitingIn(Path directory, boolean isRescued, ServerSession session)
            throws IOException, SQLException {
        List<String> names = new WalSegments(directory).unarchived();
        return names.isEmpty() || !isWanted(session, isRescued)
                ? List.of()
                : names.stream()
                        .map(name -> new Waiting(directory, name, isRescued))
                        .toList();
    }

    private static boolean isWanted(ServerSession session, boolean isRescued) throws SQLException {
        return session.row(QUESTION).get(isRescued ? 3 : 0).filter("t"::equals).isPresent();
    }

    /** Its words may repeat a password of the command's, so they are not told. */
    private Optional<String> archive(ServerSession session, Waiting file, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        List<Optional<String>> settings = session.row(QUESTION);
        String command = settings.get(1).orElse("");
        if (!settings.get(2).orElse("").isEmpty() || command.isEmpty()) {
            return Optional.of("only an archive_command can be run for them on a standby, and there is none");
        }
        String name = file.name();
        Path path = file.directory().resolve(name);
        ProgramRun run = on.programs().archive(ArchiveCommand.of(command, path.toString(), name), deadline);
        if (!run.isSuccess() && (run.isTimedOut() || !isNeedless(session, path, command, run.exitCode()))) {
            return Optional.of("archive_command "
                    + (run.isTimedOut() ? "does not end with " : "ends with code " + run.exitCode() + " for ") + name);
        }
        WalSegments segments = new WalSegments(file.directory());
        if (file.isRescued()) {
            Files.delete(path);
            segments.forget(name);
        } else {
            segments.archived(on.writer(), name);
        }
        return Optional.empty();
    }

    /** Of a file for which the command has failed. */
    private boolean isNeedless(ServerSession session, Path file, String command, int exitCode)
            throws IOException, SQLException, InterruptedException {
        String name = String.valueOf(file.getFileName());
        boolean isSegment = name.matches(WalSegments.NAME);
        Result result = new ArchiveProbe(on, command).compare(file);
        // Recovery reads neither partial segments nor backup history files.
        if (!isSegment && !name.endsWith(TimelineHistory.SUFFIX)) {
            return result != Result.ABSENT;
        }
        if (ArchiveCommand.tellsWhatItHas(command)) {
            return ArchiveCommand.saysThatItHas(command, exitCode);
        }
        if (result != Result.UNKNOWN) {
            return result == Result.PRESENT || (result == Result.DIFFERENT && !isSegment);
        }
        // The mark also passes over a gap, which this segment might close.
        return hasBeenSeenTo(session, name) && (!isSegment || new UnconfirmedWal(on).keep(file));
    }

    /** The primary after this one has, and many an archive refuses a file that it has. */
    private boolean hasBeenSeenTo(ServerSession session, String name) throws IOException, SQLException {
        Optional<WalPosition> mark = new ArchiveMark(on).read();
        Optional<TimelineHistory> own = on.history().newest();
        if (mark.isEmpty() || own.isEmpty()) {
            return false;
        }
        if (name.endsWith(TimelineHistory.SUFFIX)) {
            return !TimelineHistory.timeline(name).isAfter(mark.get().timeline());
        }
        long bytes = WalSegments.bytes(session);
        boolean isOfMarkedTimeline =
                WalSegments.timeline(name).equals(mark.get().timeline());
        return (isOfMarkedTimeline || FormerWal.isWholeIn(own.get(), name, bytes))
                && mark.get().lsn().isAfter(WalSegments.start(name, bytes));
    }

    private static String problem(int count, Waiting first, String obstacle) {
        return "could not archive the WAL that is left from when this node was primary (files: " + count
                + ", the first is "
                + first.name() + "), so recovery from an earlier base backup may end there: " + obstacle
                + "; it is tried again every minute, and "
                + (first.isRescued()
                        ? "the files wait in " + first.directory()
                        : "wal_keep_size says for how long the files are kept");
    }

    private static List<String> told(int done) {
        return done == 0
                ? List.of()
                : List.of("archived what was left from when this node was primary (files: " + done + ")");
    }
}
