package io.quorate.agent.feature.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.agent.core.observation.BackupAlarm;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.postgres.archive.ArchiverActivity;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.Promotion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the alarm {@code archive_stuck} on until a file has been archived. The primary detects the stall, and records it
 * in a file for its next agent. The standbys repeat the primary's alarm, so that the next primary starts with it. This
 * class is not thread-safe.
 */
final class ArchiveAlarm {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveAlarm.class);

    /** A new primary ignores older reports, because a node that is down keeps its last alarms forever. */
    private static final Duration RECENT = Duration.ofMinutes(1);

    private static final String REPEATED = "the last report of a primary says that no WAL file is being archived";

    private final ServerContext context;
    private final WalSegments wal;
    private final ArchiverStallDetector detector;
    private final Path file;
    private Optional<String> stored = Optional.empty();
    private boolean wasPrimary;
    private boolean isOn;

    ArchiveAlarm(ServerContext context) {
        this.context = context;
        this.wal = new WalSegments(context.files().wal());
        this.detector = new ArchiverStallDetector(wal, () -> ArchiverActivity.read(context));
        this.file = context.files().state().resolve("archive_stuck.txt");
    }

    /** Continues the alarm of an earlier agent if its file is still waiting. Returns the text of the problem. */
    Optional<String> load(long now) {
        try {
            stored = StateFile.ignoreIfDamaged(
                    file, ISO_8859_1, text -> Optional.of(text.strip()).filter(name -> name.matches("[\\w.]+")));
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("could not read {}", file);
        }
        Optional<String> waiting = stored.filter(wal::isUnarchived);
        waiting.ifPresent(name -> detector.resume(name, now));
        isOn = waiting.isPresent();
        wasPrimary = isOn;
        return waiting.map(name -> name + " has been waiting to be archived since before the agent started");
    }

    /** Updates the alarm. Returns the text of the problem, which a standby omits while the primary reports it. */
    Optional<String> update(BackupAssignment assignment, long now) throws IOException {
        Optional<Promotion> primary = assignment.state().primary();
        if (assignment.isPrimary()) {
            if (!wasPrimary && (isOn || isReportedByPeer(assignment))) {
                // The history file is the first file that a new primary archives.
                detector.resume(TimelineHistory.fileName(primary.orElseThrow().timeline()), now);
            }
            wasPrimary = true;
            Optional<String> problem = detector.observe(now);
            isOn = problem.isPresent();
            store(detector.waiting().filter(name -> isOn));
            return problem;
        }
        if (primary.isEmpty() && !assignment.state().isFollowing()) {
            return Optional.of(REPEATED).filter(text -> isOn);
        }
        wasPrimary = false;
        detector.reset();
        store(Optional.empty());
        Optional<SeenStatus> report = primary.map(Promotion::holder)
                .filter(holder -> !holder.equals(assignment.self()))
                .map(assignment.statuses()::get);
        isOn = report.filter(ArchiveAlarm::hasAlarm).isPresent();
        return Optional.of(REPEATED)
                .filter(text ->
                        isOn && report.filter(ArchiveAlarm::showsProblem).isEmpty());
    }

    boolean isOn() {
        return isOn;
    }

    /** See {@link ArchiverStallDetector#isSuspicious}. */
    boolean isSuspicious(long now) {
        return detector.isSuspicious(now);
    }

    private static boolean isReportedByPeer(BackupAssignment assignment) {
        return assignment.statuses().values().stream().anyMatch(seen -> seen.isFresh(RECENT) && hasAlarm(seen));
    }

    private static boolean hasAlarm(SeenStatus seen) {
        return seen.status().remarks().backups().alarms().contains(BackupAlarm.ARCHIVE_STUCK);
    }

    private static boolean showsProblem(SeenStatus seen) {
        return seen.isFresh()
                && seen.status().remarks().problems().stream()
                        .anyMatch(problem -> problem.id().equals(ProblemCode.ARCHIVE_STUCK.id()));
    }

    /** Records the waiting file. A failure must not suppress the alarm, because unarchived WAL can fill the disk. */
    private void store(Optional<String> waiting) {
        if (waiting.equals(stored)) {
            return;
        }
        stored = waiting;
        try {
            if (waiting.isPresent()) {
                context.writer().writeForThisRun(file, waiting.get() + "\n");
            } else {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("could not update {}", file);
        }
    }
}
