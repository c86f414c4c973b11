package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.EpochSetting;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.ControlFile;
import io.quorate.agent.postgres.format.TimelineStart;
import io.quorate.agent.postgres.format.WalPage;
import io.quorate.agent.postgres.wal.TimelineHistory;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a primary that was shut down cleanly to a new timeline, without the recovery that would empty its unlogged
 * tables. It writes the files that the end of a recovery would: the first segment, the history file, and last the control
 * file. The data is cleanly shut down after every step, on one of the two timelines. An instance is used once.
 */
final class TimelineSwitch implements PrimaryStart.Preparation {
    private static final Logger LOG = LoggerFactory.getLogger(TimelineSwitch.class);

    /** PostgreSQL removes files with this prefix after a crash. */
    private static final String TEMPORARY = "xlogtemp.quorate";

    private final ServerContext context;
    private final WalPosition end;
    private final Timeline timeline;
    private final Epoch epoch;
    private final WalSegments segments;

    /** The new files, in the order in which they were written. */
    private final List<Path> created = new ArrayList<>();

    private Optional<Change> change = Optional.empty();

    /** What {@link #undo} and {@link #finish} need to know about the switch. */
    @SuppressWarnings("ArrayRecordComponent") // The record is private, and is never compared.
    private record Change(byte[] oldControl, byte[] newControl, Epoch oldEpoch, long segmentBytes) {}

    /**
     * Creates the switch.
     *
     * @param end the end of the shutdown checkpoint, at which the new timeline begins
     */
    TimelineSwitch(ServerContext context, WalPosition end, Timeline timeline, Epoch epoch) {
        this.context = context;
        this.end = end;
        this.timeline = timeline;
        this.epoch = epoch;
        this.segments = new WalSegments(context.files().wal());
    }

    @Override
    public WalPosition apply() throws IOException, OperationFailed, InterruptedException {
        context.volumes().requireMounted();
        CleanShutdown shutdown = CleanShutdown.require(context, end);
        byte[] control = SmallFiles.readAllBytes(context.files().control());
        Instant now = Instant.now();
        TimelineStart start = new TimelineStart(
                shutdown.checkpoint(),
                timeline,
                ControlFile.systemIdentifier(control).orElseThrow(),
                shutdown.segmentBytes(),
                now);
        byte[] switched = ControlFile.withShutdownCheckpoint(control, start.checkpoint(), now)
                .orElseThrow(() -> new OperationFailed("pg_control has no valid checksum"));
        change = Optional.of(new Change(
                control, switched, EpochSetting.lastIn(context.files().epoch()), shutdown.segmentBytes()));

        List<Timeline> _ = context.history().reserve(timeline);
        removeUnusedSegments(shutdown.segmentBytes());
        writeSegments(shutdown, start.bytes());
        writeHistory();
        ControlFile.overwrite(context.files().control(), switched);
        var _ = context.live().writeEpoch(epoch);
        return start.checkpoint();
    }

    /** Removes the preallocated segments, which a checkpoint would otherwise pass to the archiver. */
    private void removeUnusedSegments(long segmentBytes) throws IOException {
        for (String name : segments.names()) {
            if (!end.lsn().isAfter(WalSegments.start(name, segmentBytes)) && !segments.isReady(name)) {
                Files.delete(context.files().wal().resolve(name));
                segments.unmarkArchived(name);
            }
        }
    }

    /** Writes one segment, or two if the records cross a boundary. Each is a copy of the old WAL up to the fork. */
    private void writeSegments(CleanShutdown shutdown, byte[] records) throws IOException {
        long segmentBytes = shutdown.segmentBytes();
        Path last = segment(end.timeline(), new Lsn(end.lsn().value() - 1), segmentBytes);
        Path temporary = context.files().wal().resolve(TEMPORARY);
        for (int written = 0; written < records.length; ) {
            Lsn position = new Lsn(end.lsn().value() + written);
            long offset = position.value() % segmentBytes;
            int length = (int) Math.min(records.length - written, segmentBytes - offset);
            try {
                Files.deleteIfExists(temporary);
                context.writer().copy(last, temporary);
                replaceRest(temporary, offset, ByteBuffer.wrap(records, written, length));
                Path segment = segment(timeline, position, segmentBytes);
                context.writer().rename(temporary, segment);
                created.add(segment);
            } finally {
                Files.deleteIfExists(temporary);
            }
            written += length;
        }
    }

    /** Overwrites the file from the offset on with the content, followed by zeros. */
    private static void replaceRest(Path segment, long offset, ByteBuffer content) throws IOException {
        try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
            long size = file.size();
            file.position(offset);
            while (content.hasRemaining()) {
                file.write(content);
            }
            ByteBuffer zeros = ByteBuffer.allocate(WalPage.DEFAULT_BYTES);
            while (file.position() < size) {
                file.write(zeros.clear().limit((int) Math.min(zeros.capacity(), size - file.position())));
            }
            file.force(true);
        }
    }

    private void writeHistory() throws IOException {
        String ancestors =
                context.history().text(end.timeline()).map(text -> text + "\n").orElse("");
        created.add(context.files().wal().resolve(TimelineHistory.fileName(timeline)));
        context.history()
                .write(
                        timeline,
                        ancestors + end.timeline().number() + "\t" + end.lsn() + "\tno recovery target specified\n");
    }

    /**
     * Returns to the old timeline, unless PostgreSQL has used the new one. It updates the control file before it accepts
     * a connection or archives a file. Without this step, a start that keeps failing would fill the disk with segments.
     */
    @Override
    public void undo() throws IOException {
        if (change.isEmpty() || !context.processes().all().isEmpty()) {
            return;
        }
        byte[] control = SmallFiles.readAllBytes(context.files().control());
        if (Arrays.equals(control, change.get().newControl())) {
            ControlFile.overwrite(context.files().control(), change.get().oldControl());
        } else if (!Arrays.equals(control, change.get().oldControl())) {
            return;
        }
        for (Path file : created.reversed()) {
            context.writer().delete(file);
        }
        List<Timeline> _ = context.history().removeOrphans(end.timeline());
        var _ = context.live().writeEpoch(change.get().oldEpoch());
    }

    /**
     * Marks the incomplete last segment of the old timeline as archived, because the archive gets its records with the
     * first segment of the new timeline. The file must stay until a checkpoint removes it: the WAL summarizer reads it,
     * and so does a WAL sender if the old timeline also began in that segment.
     */
    void finish() {
        long segmentBytes = change.orElseThrow().segmentBytes();
        String name = WalSegments.name(end.timeline(), end.lsn(), segmentBytes);
        try {
            if (segments.exists(name) && !segments.isUnarchived(name)) {
                segments.markArchived(context.writer(), name);
            }
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .setCause(e)
                    .log(
                            "could not mark the incomplete WAL segment {} as archived, so PostgreSQL may archive it",
                            name);
        }
    }

    private Path segment(Timeline of, Lsn position, long segmentBytes) {
        return context.files().wal().resolve(WalSegments.name(of, position, segmentBytes));
    }
}
