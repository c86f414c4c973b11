package io.quorate.agent.postgres.archive;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.archive.ArchiveProbe.Result;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Passes the unarchived files of earlier timelines to a primary's archiver. The archive may have some of them already, and many commands refuse such
 * a file. The archiver would then retry it forever, and archive nothing newer.
 *
 * <p>A file is therefore {@linkplain ArchiveProbe compared with the archive} first. Where that is not possible and the archiver fails, all inherited
 * files are withheld until a newer segment has been archived. A file that fails in two such rounds is probably in the archive. pgBackRest is then
 * asked directly; for any other command the segment is {@linkplain UnconfirmedWal kept for the operator}.
 */
final class InheritedFiles {
    private static final String WRITE = "SELECT pg_logical_emit_message(false, 'quorate', 'archive')";
    private static final String NEXT_SEGMENT = "SELECT pg_switch_wal()";

    private static final String TOPIC = "inherited WAL";
    private static final String CONSEQUENCE = "Recovery from an earlier base backup may end there. ";
    private static final Duration RETRY = Duration.ofSeconds(5);

    /** The number of files that one poll queues. Each refusal takes all queued files back. */
    private static final int MAX_OFFERED = 200;

    private final ServerContext context;
    private final WalSegments wal;
    private final TimelineHistory own;
    private final long segmentBytes;

    /** Maps each refused file to the archiver's count of archived files at that time. */
    private final Map<String, Long> refusedAt = new HashMap<>();

    private final Set<String> refusedAgain = new HashSet<>();
    private final Map<String, Deadline> retries = new HashMap<>();
    private final Map<String, String> problems = new TreeMap<>();
    private final List<String> events = new ArrayList<>();

    /** While this is present, no file is offered until the archiver's count of archived files differs from it. */
    private Optional<Long> withheldAt = Optional.empty();

    private long handledFailures = -1;

    InheritedFiles(ServerContext context, TimelineHistory own, long segmentBytes) {
        this.context = context;
        this.wal = new WalSegments(context.files().wal());
        this.own = own;
        this.segmentBytes = segmentBytes;
    }

    /** Clears the reported problems when this node is no longer the primary of that timeline. */
    void close() {
        context.problems().report(TOPIC, List.of());
    }

    boolean hasPending() throws IOException {
        return pending().findAny().isPresent();
    }

    /** Returns the unarchived files of earlier timelines, whether this agent or PostgreSQL has marked them. */
    private Stream<String> pending() throws IOException {
        return wal.backlogBefore(own.timeline());
    }

    private boolean isInherited(String name) {
        return WalSegments.isBefore(name, own.timeline());
    }

    /**
     * Handles a failure of the archiver, and offers it the withheld files that are due.
     *
     * @param mayOffer false while the previous primary may still be archiving the same files
     * @return the events to record
     */
    List<String> poll(ServerSession session, boolean mayOffer) throws IOException, SQLException, InterruptedException {
        ArchiverState archiver = ArchiverState.of(session);
        ArchiveProbe probe = new ArchiveProbe(context, archiver.command());
        Optional<String> failing = archiver.failing().filter(wal::isReady);
        boolean mustWake = false;
        if (failing.isPresent() && archiver.failed() != handledFailures) {
            handledFailures = archiver.failed();
            mustWake = handleFailure(session, failing.get(), archiver, probe);
        }
        withheldAt = withheldAt.filter(count -> !archiver.isLastASegment() || archiver.archived() == count);
        if (mayOffer && withheldAt.isEmpty()) {
            mustWake |= offer(archiver, probe);
        }
        if (mustWake) {
            new Archiver(context).wake(session);
        }
        List.of(refusedAt.keySet(), refusedAgain, retries.keySet(), problems.keySet())
                .forEach(names -> names.removeIf(name -> !wal.isUnarchived(name)));
        context.problems()
                .report(
                        TOPIC,
                        ProblemCode.INHERITED_WAL_NOT_ARCHIVED,
                        problems.values().stream().limit(1).toList());
        List<String> result = List.copyOf(events);
        events.clear();
        return result;
    }

    /** Returns whether the file was taken out of the archiver's queue. */
    private boolean handleFailure(ServerSession session, String name, ArchiverState archiver, ArchiveProbe probe)
            throws IOException, SQLException, InterruptedException {
        Result result = probe.compare(path(name));
        // The archive itself is failing, and PostgreSQL retries.
        if (result == Result.ABSENT || (result != Result.PRESENT && !isInherited(name))) {
            return false;
        }
        if (result == Result.PRESENT || !isNeededForRecovery(name)) {
            wal.setArchived(context.writer(), name);
        } else if (result == Result.UNKNOWN) {
            noteRefusal(session, name, archiver.archived());
        }
        if (result != Result.UNKNOWN || withheldAt.isPresent()) {
            for (String other : wal.queued().filter(this::isInherited)) {
                wal.withhold(context.writer(), other);
            }
        }
        return true;
    }

    private void noteRefusal(ServerSession session, String name, long archived) throws SQLException {
        Long before = refusedAt.put(name, archived);
        if (before != null && before != archived) {
            refusedAgain.add(name);
        }
        if (withheldAt.isEmpty() && !problems.containsKey(name)) {
            // An idle server would not finish the segment that shows whether the archive works.
            session.execute(WRITE);
            session.execute(NEXT_SEGMENT);
        }
        withheldAt = Optional.of(archived);
    }

    /**
     * Returns true if recovery along this server's history reads the file. It reads neither backup history files nor
     * the segment in which a timeline ended. Two promotions from the same segment produce two different
     * {@code .partial} files of the same name.
     */
    private boolean isNeededForRecovery(String name) {
        return name.endsWith(TimelineHistory.SUFFIX)
                || (name.matches(WalSegments.NAME) && InheritedWal.isEntirelyInHistory(own, name, segmentBytes));
    }

    /**
     * Queues the files that are due, and returns true if the archiver has new work. Files that have not been refused
     * yet go first, since they are more likely to be missing from the archive.
     */
    private boolean offer(ArchiverState archiver, ArchiveProbe probe) throws IOException, InterruptedException {
        boolean hasUntried = pending().anyMatch(name -> !refusedAt.containsKey(name));
        int offered = 0;
        for (String name : wal.withheld()) {
            if (offered == MAX_OFFERED) {
                break;
            }
            boolean isDue = Optional.ofNullable(retries.get(name))
                    .map(Deadline::hasPassed)
                    .orElse(true);
            if (!isInherited(name) || !isDue || !wal.confirmWithheld(name)) {
                continue;
            }
            if (refusedAgain.remove(name)) {
                resolve(name, archiver.command());
            } else if (!(hasUntried && refusedAt.containsKey(name)) && mayBeMissing(name, probe)) {
                wal.enqueue(context.writer(), name);
                offered++;
            }
        }
        return offered > 0;
    }

    private boolean mayBeMissing(String name, ArchiveProbe probe) throws IOException, InterruptedException {
        Result result = probe.compare(path(name));
        if (result == Result.ABSENT || result == Result.UNKNOWN) {
            return true;
        }
        // For an earlier timeline's history file, only the name matters. The archive may have the real file where this
        // node has a placeholder.
        if (result == Result.PRESENT || name.endsWith(TimelineHistory.SUFFIX) || !isNeededForRecovery(name)) {
            wal.setArchived(context.writer(), name);
        } else if (retries.containsKey(name)) {
            report(
                    name,
                    "the archive has a file " + name + " that differs from this WAL segment, probably an interrupted"
                            + " copy. Recovery from an earlier base backup ends there. Move that file out of the"
                            + " archive so that the segment can be archived again");
        } else {
            // The previous primary may be writing the file to the archive at this moment.
            retries.put(name, Deadline.in(RETRY));
        }
        return false;
    }

    /** Handles a file that has failed twice, although the archive accepted another segment after each failure. */
    private void resolve(String name, String command) throws IOException, InterruptedException {
        if (ArchiveCommand.reportsDuplicates(command)) {
            ProgramRun run = run(command, name);
            if (run.isSuccess()) {
                wal.setArchived(context.writer(), name);
                return;
            }
            if (run.isTimedOut() || !ArchiveCommand.isDuplicateError(command, run.exitCode())) {
                report(
                        name,
                        "could not archive " + name + " of a previous primary, although the archive accepts other"
                                + " files. " + CONSEQUENCE + "The agent retries; the server log has the cause");
                return;
            }
        }
        UnconfirmedWal copies = new UnconfirmedWal(context);
        String refusal = "archive_command refuses " + name + " but accepts other files, probably because the"
                + " archive has a file of that name. ";
        if (name.endsWith(TimelineHistory.SUFFIX)) {
            wal.setArchived(context.writer(), name);
            events.add(refusal + "Check that the archive has this file");
        } else if (copies.keep(path(name))) {
            wal.setArchived(context.writer(), name);
            events.add(refusal + "Check that the archive has this file; a copy is kept in " + copies.directory());
        } else {
            report(
                    name,
                    refusal + CONSEQUENCE + "No more copies can be kept in " + copies.directory()
                            + ": check that the archive has the files in that directory, then delete them with 'clusterctl retained delete'");
        }
    }

    /** Runs archive_command directly, because the archiver does not expose the command's exit code. */
    private ProgramRun run(String command, String name) throws IOException, InterruptedException {
        try {
            return context.programs()
                    .archive(
                            ArchiveCommand.expand(command, path(name).toString(), name),
                            Deadline.in(RepositoryTimeout.of(context)));
        } catch (OperationFailed e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private void report(String name, String problem) {
        retries.put(name, Deadline.in(RETRY));
        if (problems.put(name, problem) == null) {
            events.add(problem);
        }
    }

    private Path path(String name) {
        return context.files().wal().resolve(name);
    }
}
