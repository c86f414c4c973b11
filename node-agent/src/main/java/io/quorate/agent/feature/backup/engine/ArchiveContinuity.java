package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.engine.ArchivedWal.Range;
import io.quorate.agent.feature.backup.model.ArchiveGap;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Timeline;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the files that a recovery from the oldest backup to the primary's timeline would not find in the archive. This
 * class has no side effects.
 */
final class ArchiveContinuity {
    private static final int MAX_GAPS = 100;

    private final ArchivedWal wal;
    private final TimelineHistory history;
    private final List<Backup> backups;

    /** The missing segments, by the number of the first one. */
    private final NavigableMap<Long, Range> missing = new TreeMap<>();

    private final List<Timeline> missingHistories = new ArrayList<>();

    /** A backup with the first and the last WAL segment that it needs to become consistent. */
    record Backup(StoredBackup stored, String startSegment, String stopSegment) {}

    /**
     * How far the archive must reach.
     *
     * @param segment the number of the first segment that need not be archived yet
     * @param timeline the newest timeline whose history file must be archived
     */
    record Horizon(long segment, Timeline timeline) {}

    /**
     * Computes the gaps in the archive.
     *
     * @param backups the backups in the primary's timeline history, oldest first
     * @param mayWalExpireEarly true if {@code repo1-retention-archive} may have intentionally removed the WAL between
     *     the oldest backups
     */
    ArchiveContinuity(
            ArchivedWal wal,
            TimelineHistory history,
            List<Backup> backups,
            Horizon horizon,
            boolean mayWalExpireEarly) {
        this.wal = wal;
        this.history = history;
        this.backups = List.copyOf(backups);
        if (backups.isEmpty()) {
            return;
        }
        wal.missing(history, start(backups.get(0)), horizon.segment()).forEach(gap -> missing.put(gap.first(), gap));
        Backup oldest = backups.get(mayWalExpireEarly ? skipExpiredWal() : 0);
        // A recovery to the latest timeline tries one number after the other and stops at the first missing file.
        long first = wal.timeline(history, start(oldest)).number() + 1;
        for (long number = first; number <= horizon.timeline().number(); number++) {
            if (!wal.hasHistoryFile(new Timeline(number))) {
                missingHistories.add(new Timeline(number));
            }
        }
    }

    /**
     * Ignores WAL that expiry has removed, which is all WAL between consecutive backups, oldest first. Returns the
     * index of the first backup whose WAL was kept.
     */
    private int skipExpiredWal() {
        int kept = 0;
        for (int i = 1; i < backups.size(); i++) {
            Range between = new Range(stop(backups.get(i - 1)) + 1, start(backups.get(i)) - 1);
            if (missing.remove(between.first(), between)) {
                kept = i;
            } else if (between.first() <= between.last()) {
                break;
            }
        }
        return kept;
    }

    private long start(Backup backup) {
        return wal.number(backup.startSegment());
    }

    private long stop(Backup backup) {
        return wal.number(backup.stopSegment());
    }

    private boolean lacksOwnWal(Backup backup) {
        Map.Entry<Long, Range> gap = missing.floorEntry(stop(backup));
        return gap != null && gap.getValue().last() >= start(backup);
    }

    /** Returns the labels of the backups that cannot be restored at all, because WAL written during the backup is missing. */
    Set<String> backupsWithoutWal() {
        return backups.stream()
                .filter(this::lacksOwnWal)
                .map(backup -> backup.stored().label())
                .collect(Collectors.toSet());
    }

    /** Returns whether a recovery from the newest backup would meet a gap. */
    boolean affectsNewestBackup() {
        if (backups.isEmpty()) {
            return false;
        }
        Backup newest = backups.getLast();
        return missing.values().stream().anyMatch(gap -> gap.last() >= start(newest))
                || missingHistories.stream()
                        .anyMatch(timeline -> timeline.isAfter(wal.timeline(history, start(newest))));
    }

    /** Returns the last {@link #MAX_GAPS} gaps, oldest first. */
    List<ArchiveGap> gaps() {
        List<ArchiveGap> gaps = new ArrayList<>();
        for (Range gap : newest(List.copyOf(missing.values()))) {
            gaps.add(new ArchiveGap(
                    wal.name(history, gap.first()),
                    wal.name(history, gap.last()),
                    lastTimeBefore(gap.first()),
                    endOfFirstIntact(backup -> start(backup) > gap.last())));
        }
        for (Timeline timeline : missingHistories) {
            Predicate<Backup> isLater = backup -> !timeline.isAfter(wal.timeline(history, start(backup)));
            Optional<Instant> from = history.forks().stream()
                    .filter(fork -> timeline.isAfter(fork.timeline()))
                    .reduce((earlier, later) -> later)
                    .flatMap(fork -> lastTimeBefore(wal.number(fork.lsn())));
            String name = TimelineHistory.fileName(timeline);
            gaps.add(new ArchiveGap(name, name, from, endOfFirstIntact(isLater)));
        }
        gaps.sort(Comparator.comparing(gap -> gap.until().orElse(Instant.MAX)));
        return newest(gaps);
    }

    private static <T> List<T> newest(List<T> gaps) {
        return gaps.subList(Math.max(0, gaps.size() - MAX_GAPS), gaps.size());
    }

    /** Returns the latest time that is known to precede this segment. */
    private Optional<Instant> lastTimeBefore(long segment) {
        return wal.archivedAt(history, segment - 1)
                .or(() -> backups.stream()
                        .filter(backup -> stop(backup) < segment)
                        .map(backup -> backup.stored().end())
                        .reduce((earlier, later) -> later));
    }

    private Optional<Instant> endOfFirstIntact(Predicate<Backup> isAfterGap) {
        return backups.stream()
                .filter(isAfterGap)
                .filter(backup -> !backup.stored().isDamaged() && !lacksOwnWal(backup))
                .map(backup -> backup.stored().end())
                .findFirst();
    }
}
