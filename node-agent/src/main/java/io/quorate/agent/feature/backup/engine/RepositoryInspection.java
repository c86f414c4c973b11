package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.engine.ArchiveContinuity.Horizon;
import io.quorate.agent.feature.backup.engine.BackupInfo.Damage;
import io.quorate.agent.feature.backup.model.ArchiveGap;
import io.quorate.agent.feature.backup.model.RepositoryContents;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.feature.backup.model.RepositoryHealth.Detected;
import io.quorate.agent.postgres.archive.ArchivedPosition;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalNames;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Checks on the primary that the backups are complete and that the archive is continuous from them to the current WAL.
 * It only lists files.
 */
public final class RepositoryInspection {
    private static final int MAX_ATTEMPTS = 3;
    private static final int MAX_FILES_NAMED = 10;
    /** The minimum interval between new backups when each of them loses its own WAL, or has a harmful copy in it. */
    private static final Duration RETRY_INTERVAL = Duration.ofHours(1);

    private final ServerContext context;
    private final BackupPlan plan;
    private final PgBackRest tool;
    private final Set<String> verifiedLabels;
    private final StanzaRecord stanza;

    /**
     * The result of an inspection.
     *
     * @param info the contents of the repository, with all damage that the inspection has found
     */
    public record Result(BackupInfo info, RepositoryHealth health) {}

    /** Checks whether the primary's current state can be restored from a backup, apart from missing files. */
    @FunctionalInterface
    public interface Coverage {
        boolean canRecoverToPresent(StoredBackup newest) throws IOException, OperationFailed, InterruptedException;
    }

    public RepositoryInspection(ServerContext context, BackupPlan plan, PgBackRest tool, Set<String> verifiedLabels) {
        this.context = context;
        this.plan = plan;
        this.tool = tool;
        this.verifiedLabels = Set.copyOf(verifiedLabels);
        this.stanza = new StanzaRecord(context, plan);
    }

    /** Returns whether the backup belongs to this history, and not to WAL that a failover has discarded. */
    public static boolean isOnHistory(StoredBackup backup, TimelineHistory history) {
        return backup.walEnd()
                .map(end -> history.timeline().equals(end.timeline())
                        || history.forks().stream()
                                .anyMatch(fork -> fork.timeline().equals(end.timeline())
                                        && !end.lsn().isAfter(fork.lsn())))
                .orElse(true);
    }

    public Result run(Coverage coverage, boolean isArchiveModeOff, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        // All expectations are read before the repository, so that files which arrive meanwhile are not reported as
        // missing.
        long segmentBytes =
                context.programs().controlData(context.files().data(), deadline).walSegmentBytes();
        TimelineHistory history = context.history().newest().orElseGet(TimelineHistory::first);
        Horizon horizon = horizon(history, new ArchivedWal(segmentBytes));
        Optional<String> expected = stanza.expectedBackup();
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            BackupInfo info = tool.infoWithFileCheck(deadline);
            ArchivedWal wal = new ArchivedWal(segmentBytes);
            tool.listArchive(info, wal, deadline);
            ArchiveContinuity archive = new ArchiveContinuity(wal, history, info.withWal(history), horizon, false);
            if (!archive.gaps().isEmpty() && tool.mayWalExpireEarly(deadline)) {
                archive = new ArchiveContinuity(wal, history, info.withWal(history), horizon, true);
            }
            boolean isComplete = archive.gaps().isEmpty()
                    && info.labelsWith(Damage.MISSING_FILES).isEmpty();
            // An expiry that runs during the listing removes files of backups that were still in the list.
            if (isComplete || tool.info(deadline).labels().equals(info.labels())) {
                BackupInfo checked = info.with(Damage.MISSING_WAL, archive.backupsWithoutWal());
                return new Result(checked, health(checked, archive, expected, coverage, isArchiveModeOff, deadline));
            }
        }
        throw new OperationFailed("the list of backups changed during each of " + MAX_ATTEMPTS + " inspections");
    }

    /**
     * Returns how far PostgreSQL counts WAL as archived. After a failover the stored position stays on the previous
     * timeline until the new primary has archived the inherited files, so those are not reported as missing.
     */
    private Horizon horizon(TimelineHistory history, ArchivedWal numbering) throws IOException {
        Optional<WalPosition> mark = ArchivedPosition.read(context).filter(known -> history.includes(known.timeline()));
        if (mark.isEmpty()) {
            return new Horizon(0, new Timeline(1));
        }
        Timeline timeline = mark.get().timeline();
        WalSegments local = new WalSegments(context.files().wal());
        long end = numbering.number(mark.get().lsn());
        // The stored position is a few seconds old, so advance it past the segments archived since.
        while (timeline.equals(history.timeline()) && local.isArchived(numbering.name(history, end))) {
            end++;
        }
        for (TimelineHistory.Fork fork : history.forks()) {
            end = fork.timeline().equals(timeline) ? Math.min(end, numbering.number(fork.lsn())) : end;
        }
        Optional<String> waiting = local.firstUnarchived(
                name -> WalNames.isSegment(name) && name.equals(numbering.name(history, numbering.number(name))));
        return new Horizon(Math.min(end, waiting.map(numbering::number).orElse(end)), timeline);
    }

    private RepositoryHealth health(
            BackupInfo info,
            ArchiveContinuity archive,
            Optional<String> expected,
            Coverage coverage,
            boolean isArchiveModeOff,
            Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Instant now = Instant.now();
        RepositoryContents contents = info.contents();
        boolean isOutdated = expected.filter(label -> !contents.reaches(label)).isPresent();
        if (isOutdated) {
            stanza.noteLostBackup(expected.orElseThrow(), now);
        } else if (stanza.lostBackup()
                .filter(lost -> info.labels().contains(lost.fault()))
                .isPresent()) {
            stanza.forgetLostBackup();
        }
        stanza.noteExisting(contents.newestValidLabel(now), now);
        Optional<StoredBackup> newest = info.newest();
        Optional<String> needed = Optional.empty();
        Optional<String> damage = Optional.empty();
        if (newest.isPresent()) {
            // One new backup makes up for a lost one, even if its label sorts before the lost one, as it can in another
            // time zone.
            Instant newestStart = newest.get().start();
            boolean isLossOpen = isOutdated
                    && stanza.lostBackup()
                            .filter(lost -> newestStart.isBefore(lost.at()))
                            .isPresent();
            needed = neededBackup(info, newest.get(), archive.affectsNewestBackup() || isLossOpen, coverage, now);
            damage = newest.get().isDamaged() ? Optional.of(describe(tool, info, newest.get(), deadline)) : damage;
        }
        return new RepositoryHealth(
                contents,
                damage,
                info.labelsWith(Damage.MISSING_FILES),
                detected(archive.gaps(), now),
                stanza.lostBackup(),
                needed,
                new Expiry(tool, plan, info, verifiedLabels, now).heldBackup(deadline),
                tool.externalHost(deadline),
                isArchiveModeOff);
    }

    /**
     * Returns the type of backup that is needed now, if any. Damaged pages never make a backup due, because the next
     * backup would copy them again.
     */
    private static Optional<String> neededBackup(
            BackupInfo info, StoredBackup newest, boolean isInterrupted, Coverage coverage, Instant now)
            throws IOException, OperationFailed, InterruptedException {
        List<String> incomplete = info.labelsWith(Damage.MISSING_FILES);
        if (incomplete.contains(newest.label())) {
            // If the replacement has lost files too, a third backup is left to the schedule.
            List<StoredBackup> full =
                    info.present().stream().filter(StoredBackup::isFull).toList();
            boolean isRepeated = full.size() > 1
                    && incomplete.contains(full.get(full.size() - 2).label());
            return isRepeated ? Optional.empty() : Optional.of(StoredBackup.FULL);
        }
        List<String> withoutWal = info.labelsWith(Damage.MISSING_WAL);
        boolean isRecent = newest.end().plus(RETRY_INTERVAL).isAfter(now);
        boolean isRepeated = isRecent && withoutWal.size() > 1 && withoutWal.contains(newest.label());
        List<String> withCopy = info.labelsWith(Damage.HARMFUL_COPY);
        boolean isCopyRepeated = isRecent
                && withCopy.size() > 1
                && withCopy.contains(info.labels().get(info.labels().size() - 2));
        return (isInterrupted && !isRepeated)
                        || (withCopy.contains(newest.label()) && !isCopyRepeated)
                        || info.isUnverifiable(newest.label())
                        || !coverage.canRecoverToPresent(newest)
                ? Optional.of(BackupPlan.INCREMENTAL)
                : Optional.empty();
    }

    /** Returns the label of a damaged backup, the kind of damage and the affected files. */
    static String describe(PgBackRest tool, BackupInfo info, StoredBackup backup, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        Damage damage = info.damage(backup.label()).orElseThrow();
        List<String> files = switch (damage) {
            case PAGE_CHECKSUMS -> tool.filesWithPageErrors(backup, deadline);
            case FAILED_VERIFICATION -> info.filesThatFailedVerification(backup.label());
            case MISSING_FILES, MISSING_WAL, HARMFUL_COPY, CORRUPT_FILES, CORRUPT_DATA -> List.of();
        };
        return backup.label() + " " + damage.description() + (files.isEmpty() ? "" : " in " + abbreviate(files));
    }

    static String abbreviate(List<String> files) {
        List<String> named = new ArrayList<>(files.subList(0, Math.min(files.size(), MAX_FILES_NAMED)));
        return String.join(", ", named)
                + (files.size() > named.size() ? " and " + (files.size() - named.size()) + " more files" : "");
    }

    private List<Detected<ArchiveGap>> detected(List<ArchiveGap> gaps, Instant now) throws IOException {
        List<Instant> times =
                stanza.noteGaps(gaps.stream().map(ArchiveGap::files).toList(), now);
        return IntStream.range(0, gaps.size())
                .mapToObj(i -> new Detected<>(gaps.get(i), times.get(i)))
                .toList();
    }
}
