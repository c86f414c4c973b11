package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.BackupLabel;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.rewind.SourceWal;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.SQLException;
import java.util.List;

/**
 * Compares a complete copy of a standby with the primary, because pg_basebackup cannot notice missing data. The copy must
 * have every page that has not changed since its recovery start; replay supplies the others.
 */
final class CloneComparison {
    private final ServerContext context;
    private final NodeId standby;
    private final Path copy;
    private final ControlData control;
    private final Lsn start;

    CloneComparison(ServerContext context, NodeId standby, Path copy, ControlData control) throws IOException {
        this.context = context;
        this.standby = standby;
        this.copy = copy;
        this.control = control;
        this.start = BackupLabel.in(copy).start();
    }

    /** Fails if the copy lacks data, and lets the standby know. */
    void requireComplete(ServerSession primary)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        TimelineHistory history = SourceWal.historyOf(primary);
        new PrimaryFiles(primary, copy, control.pageBytes(), start, start, FileTime.fromMillis(0))
                .compare(found -> requireExplained(found, history));
    }

    private void requireExplained(List<PrimaryFiles.Gap> found, TimelineHistory history)
            throws IOException, OperationFailed, InterruptedException {
        RelationGaps gaps = new RelationGaps(
                copy,
                control,
                found.stream()
                        .map(gap -> new MissingData(standby, gap.path(), gap.offset(), start))
                        .toList());
        gaps.excludeUnused(RelationNames.NONE);
        Lsn read = gaps.excludeChanged(history, start);
        if (gaps.isEmpty()) {
            return;
        }
        if (!control.recoveryEnd().orElse(control.checkpoint()).lsn().isAfter(read)) {
            // Unless all WAL of the copy was read, the standby itself may be intact.
            gaps.remaining().forEach(context.problems()::announce);
        }
        throw new OperationFailed("the copy of " + standby + " lacks data of "
                + gaps.remaining().get(0).path() + " that the primary has: run 'clusterctl reinit "
                + context.settings().node() + "' to allow any source");
    }
}
