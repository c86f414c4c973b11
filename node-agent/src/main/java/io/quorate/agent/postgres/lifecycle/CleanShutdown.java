package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.BackupLabel;
import io.quorate.agent.postgres.format.ControlFile;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.agent.postgres.wal.LocalWal;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The shutdown checkpoint of a primary that has not been started since. Recovery would replay nothing, and would end
 * directly after this record.
 */
record CleanShutdown(Timeline timeline, WalRecord checkpoint, long segmentBytes) {

    /** Reads the shutdown from the files. Returns empty if a server is running, or if the data needs recovery. */
    static Optional<CleanShutdown> find(ServerContext context) throws IOException, InterruptedException {
        Path data = context.files().data();
        if (DataDirectoryProbe.state(context.files(), context.rejoin()) != DataDirectory.PRESENT) {
            return Optional.empty();
        }
        byte[] control = SmallFiles.readAllBytes(context.files().control());
        Optional<WalPosition> start = ControlFile.shutdownCheckpoint(control);
        Optional<Long> segmentBytes = ControlFile.walSegmentBytes(control);
        if (start.isEmpty()
                || segmentBytes.isEmpty()
                || DataDirectoryProbe.exists(data.resolve(BackupLabel.NAME))
                || !context.processes().all().isEmpty()) {
            return Optional.empty();
        }
        Timeline timeline = start.get().timeline();
        List<WalRecord> records = new ArrayList<>();
        // A second record shows that the control file is older than the WAL, as in an inconsistent snapshot.
        Lsn _ = new LocalWal(data, new TimelineHistory(timeline, List.of()), segmentBytes.get())
                .scan(start.get().lsn(), record -> records.add(record) && records.size() < 2);
        return records.size() == 1 && records.getFirst().kind() == WalRecord.Kind.SHUTDOWN_CHECKPOINT
                ? Optional.of(new CleanShutdown(timeline, records.getFirst(), segmentBytes.get()))
                : Optional.empty();
    }

    /** Reads the shutdown again, and fails unless the WAL still ends at the given position. */
    static CleanShutdown require(ServerContext context, WalPosition end)
            throws IOException, OperationFailed, InterruptedException {
        return find(context)
                .filter(shutdown -> shutdown.end().equals(end))
                .orElseThrow(() -> new OperationFailed(
                        "the data directory has been started or changed since its clean shutdown at " + end));
    }

    WalPosition end() {
        return new WalPosition(timeline, checkpoint.end());
    }
}
