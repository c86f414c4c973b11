package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.Lineage;
import io.quorate.agent.feature.backup.model.RecoveryPlan;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.WalPage;
import io.quorate.agent.postgres.format.WalReader;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.agent.postgres.wal.HistoryFiles;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Describes where and why a recovery has ended, from the history file and the first record of the timeline that it has started. Neither
 * depends on the language of the server.
 *
 * @param position the end of the replayed WAL, on the timeline that was actually replayed
 * @param reason the last field of the history file
 * @param started the new timeline
 */
record RecoveryEnd(WalPosition position, String reason, Timeline started) {
    /** Reads the end of recovery from a data directory whose server has just left recovery. */
    static RecoveryEnd of(ServerFiles files, long segmentBytes)
            throws IOException, OperationFailed, InterruptedException {
        HistoryFiles histories = new HistoryFiles(files.data());
        TimelineHistory history = histories
                .newest()
                .orElseThrow(() -> new OperationFailed("the recovery has not started a new timeline"));
        Lsn end = history.forks().getLast().lsn();
        List<String> lines =
                histories.text(history.timeline()).orElse("").strip().lines().toList();
        String[] fields = lines.getLast().split("\t", 3);
        // The history file names the target timeline as the parent, whether or not recovery has reached it.
        WalReader<IOException> reader = new WalReader<>(
                (address, page) -> {
                    Path segment =
                            files.wal().resolve(WalSegments.name(history.timeline(), new Lsn(address), segmentBytes));
                    if (Files.notExists(segment)) {
                        return false;
                    }
                    try (FileChannel file = FileChannel.open(segment)) {
                        return file.read(page, address % segmentBytes) == WalPage.DEFAULT_BYTES;
                    }
                },
                segmentBytes,
                end);
        for (Optional<WalRecord> next = reader.next(); next.isPresent(); next = reader.next()) {
            if (!end.isAfter(next.get().start()) && next.get().startsTimeline()) {
                WalPosition position = new WalPosition(new Timeline(next.get().previousTimeline()), end);
                return new RecoveryEnd(position, fields[fields.length - 1], history.timeline());
            }
        }
        throw new OperationFailed(
                "could not determine on which timeline the recovery ended: no end-of-recovery record at LSN " + end);
    }

    /** Fails unless recovery has stopped for the requested target, after the end of the backup and on the planned lineage. */
    void require(RestorePoint point, RecoveryPlan plan, Optional<Lineage> lineage) throws OperationFailed {
        Lsn lsn = position.lsn();
        String failure = "recovery did not reach " + point + ": it ended at LSN " + lsn + " on timeline "
                + position.timeline() + " (" + reason + ")";
        if (lineage.isPresent() && !lineage.get().contains(position)) {
            throw new OperationFailed(failure + ", but that location belongs to timeline "
                    + lineage.get().timelineBefore(lsn) + ", whose first segment is missing from the archive");
        }
        if (plan.backup().walEnd().filter(end -> end.lsn().isAfter(lsn)).isPresent()) {
            throw new OperationFailed(
                    failure + ", before the end of backup " + plan.backup().label());
        }
        if (!isExpected(point, plan)) {
            throw new OperationFailed(failure);
        }
    }

    private boolean isExpected(RestorePoint point, RecoveryPlan plan) {
        if (plan.stop().isPresent()) {
            RecoveryPlan.Stop stop = plan.stop().get();
            // Only a page header can lie between the end of one record and the start of the next.
            long tolerance = stop.isInclusive() ? 0 : WalPage.LONG_HEADER;
            return !position.lsn().isAfter(stop.boundary()) && stop.boundary().bytesSince(position.lsn()) <= tolerance;
        }
        if (point.isLatest()) {
            return reason.equals("no recovery target specified");
        }
        return point.time().isPresent() ? reason.matches("before [0-9].*") : reason.equals("reached consistency");
    }

    /**
     * Removes the timelines that recovery has not reached from the new history file. Backups on them would otherwise be
     * mistaken for ancestors.
     */
    void correctHistory(HistoryFiles histories) throws IOException {
        String entry = position.timeline().number() + "\t";
        String ancestors = histories
                .text(started)
                .orElse("")
                .lines()
                .takeWhile(line -> !line.startsWith(entry))
                .map(line -> line + "\n")
                .collect(Collectors.joining());
        histories.write(started, ancestors + entry + position.lsn() + "\t" + reason + "\n");
    }
}
