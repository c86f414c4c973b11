package io.quorate.agent.postgres.datadir;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the {@link FlushedWal} in the state directory, where a reverted or damaged data directory does not affect it.
 * A thread of its own writes the file, at most once a second and only after a change. This class is thread-safe.
 */
public final class FlushedWalFile implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FlushedWalFile.class);
    private static final Pattern RECORD =
            Pattern.compile("(\\S+) system=(\\d+) timeline=(\\d+) lsn=(\\S+) primary=(true|false)"
                    + "(?: acknowledged=(\\d+):(\\S+) epoch=(\\d+) promotion=(-?\\d+) policy=(\\d+))?\n");

    private final Path file;
    private final DurableFiles writer;
    private final TaskRunner task = TaskRunner.of(Task.FLUSHED_WAL, this::write);
    private volatile Optional<FlushedWal> latest = Optional.empty();
    private volatile long nextWriteNanos = System.nanoTime();

    FlushedWalFile(Path file, DurableFiles writer) {
        this.file = file;
        this.writer = writer;
    }

    /** Reads the value of the previous agent. Without it, only the Raft log and the other nodes can reveal a loss. */
    public void load() {
        try {
            latest = StateFile.failIfDamaged(file, StandardCharsets.ISO_8859_1, FlushedWalFile::parse);
        } catch (IOException e) {
            LOG.atWarn().log("could not read the last flushed WAL position: {}", e.toString());
        }
    }

    public Optional<FlushedWal> latest() {
        return latest;
    }

    /** Replaces the value without waiting for the disk. */
    public void record(FlushedWal flushed) {
        latest = Optional.of(flushed);
        task.runAfter(Duration.ofNanos(Math.max(0, nextWriteNanos - System.nanoTime())));
    }

    /** Durably moves the position back, before the agent itself discards the WAL from {@code end} on. */
    public void limitTo(WalPosition end) throws IOException {
        latest = latest.map(known -> known.position().timeline().equals(end.timeline())
                        && known.position().reaches(end)
                ? new FlushedWal(
                        known.incarnation(), known.systemIdentifier(), end, known.isOwnTimeline(), known.acknowledged())
                : known);
        write();
    }

    private synchronized void write() throws IOException {
        nextWriteNanos = System.nanoTime() + Task.FLUSHED_WAL.shortPeriod.toNanos();
        Optional<FlushedWal> value = latest;
        if (value.isPresent()) {
            FlushedWal flushed = value.get();
            writer.write(
                    file,
                    flushed.incarnation() + " system=" + Long.toUnsignedString(flushed.systemIdentifier())
                            + " timeline=" + flushed.position().timeline() + " lsn="
                            + flushed.position().lsn()
                            + " primary=" + flushed.isOwnTimeline()
                            + flushed.acknowledged().map(FlushedWalFile::text).orElse("") + "\n");
        }
    }

    /** Earlier agents cannot read this part, but it exists only in a storage format that they do not support. */
    private static String text(AcknowledgedWal wal) {
        return " acknowledged=" + wal.position().timeline() + ":"
                + wal.position().lsn() + " epoch=" + wal.epoch().number() + " promotion=" + wal.promotionId()
                + " policy=" + wal.policy();
    }

    private static FlushedWal parse(String text) {
        Matcher record = RECORD.matcher(text);
        if (!record.matches()) {
            throw new IllegalArgumentException("expected an incarnation, a system identifier and a WAL position");
        }
        return new FlushedWal(
                new Incarnation(record.group(1)),
                Long.parseUnsignedLong(record.group(2)),
                new WalPosition(new Timeline(Long.parseLong(record.group(3))), Lsn.parse(record.group(4))),
                Boolean.parseBoolean(record.group(5)),
                Optional.ofNullable(record.group(6))
                        .map(timeline -> new AcknowledgedWal(
                                new WalPosition(new Timeline(Long.parseLong(timeline)), Lsn.parse(record.group(7))),
                                new Epoch(Long.parseLong(record.group(8))),
                                Long.parseLong(record.group(9)),
                                Long.parseLong(record.group(10)))));
    }

    @Override
    public void close() {
        task.close();
    }
}
