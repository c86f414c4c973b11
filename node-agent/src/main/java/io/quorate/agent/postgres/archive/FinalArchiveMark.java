package io.quorate.agent.postgres.archive;

import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.format.ControlFile;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records what a primary had archived when it stopped or crashed, so that the next primary does not archive those
 * segments again. Every clean shutdown completes and archives one more segment.
 *
 * <p>A {@code .done} file proves that a segment is archived only on the server that wrote the segment, and only until
 * that server has been a standby, or has been rewound or cloned: streaming and copying create such files too. This
 * class therefore runs between the stop and the next start.
 */
public final class FinalArchiveMark {
    private static final Logger LOG = LoggerFactory.getLogger(FinalArchiveMark.class);

    private FinalArchiveMark() {}

    /** Records the final archive mark if the server last ran as a primary. A failure only leaves the mark unchanged. */
    public static void record(ServerContext context) {
        try {
            ArchiveMark mark = new ArchiveMark(context);
            Optional<WalPosition> last = mark.read();
            if (last.isEmpty() || !isWriterOf(context, last.get())) {
                return;
            }
            WalSegments wal = new WalSegments(context.files().wal());
            Optional<String> any = wal.names().stream().max(String::compareTo);
            long segmentBytes =
                    any.isEmpty() ? 0 : Files.size(context.files().wal().resolve(any.get()));
            if (Long.bitCount(segmentBytes) == 1) {
                mark.recordFinal(wal.firstUnarchivedFrom(last.get(), segmentBytes));
            }
        } catch (IOException | IllegalArgumentException e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("reason", e.toString())
                    .log("could not record the last archived WAL segment: the next primary may archive it again");
        }
    }

    private static boolean isWriterOf(ServerContext context, WalPosition position) throws IOException {
        return !context.rejoin().isUnderWay()
                && Files.notExists(context.files().data().resolve("backup_label"))
                && Files.exists(context.files().control())
                && ControlFile.lastRanAsPrimary(
                        SmallFiles.readAllBytes(context.files().control()))
                && context.history().newest().map(TimelineHistory::timeline).equals(Optional.of(position.timeline()));
    }
}
