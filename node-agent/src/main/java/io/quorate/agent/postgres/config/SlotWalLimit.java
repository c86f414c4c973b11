package io.quorate.agent.postgres.config;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the default of {@code max_slot_wal_keep_size}. Each data node reports the limit that its disk allows, which is
 * half of the space that {@code pg_wal} could use. All nodes use the lowest report, because a slot retains its WAL on
 * every node that has a copy of it. Not thread-safe.
 */
public final class SlotWalLimit {
    private static final Logger LOG = LoggerFactory.getLogger(SlotWalLimit.class);

    public static final String PARAMETER = "max_slot_wal_keep_size";
    static final int MIN_GIGABYTES = 10;

    /** One petabyte, which is half of the largest value that PostgreSQL accepts. */
    private static final int MAX_GIGABYTES = 1 << 20;

    /** A report changes only by more than this fraction of its value, because each change reloads all servers. */
    private static final int TOLERANCE = 10;

    private static final Duration MEASURE_INTERVAL = Duration.ofSeconds(30);

    /** The time after a change in which a report does not rise, so that temporary files cause few reloads. */
    private static final Duration RISE_DELAY = Duration.ofMinutes(30);

    private static final Pattern LINE = Pattern.compile(PARAMETER + " = '([0-9]{1,7})GB'\n");

    private final ServerContext context;
    private final LongSupplier nanoTime;
    private Optional<Report> own = Optional.empty();
    private long nextMeasurement;

    /**
     * The limit that this node's disk allows.
     *
     * @param risesFrom the earliest time of an increase, in nanoseconds
     */
    record Report(int gigabytes, long risesFrom) {
        Report after(int measured, long now) {
            boolean isNear = Math.abs(measured - gigabytes) <= gigabytes / TOLERANCE;
            return isNear || (measured > gigabytes && now - risesFrom < 0)
                    ? this
                    : new Report(measured, now + RISE_DELAY.toNanos());
        }
    }

    public SlotWalLimit(ServerContext context, LongSupplier nanoTime) {
        this.context = context;
        this.nanoTime = nanoTime;
        this.nextMeasurement = nanoTime.getAsLong();
    }

    /**
     * Updates this node's report and the default. Returns true if a reload is needed.
     *
     * @param others the last report of each other data node, in gigabytes. While one is unknown, the default does not rise
     */
    public boolean reconcile(List<Optional<Integer>> others) throws IOException {
        if (Files.notExists(context.files().config())) {
            return false;
        }
        updateReport();
        synchronized (context.live()) {
            Optional<Integer> stored = stored(context.files());
            int present = stored.orElse(MIN_GIGABYTES);
            int limit = own.map(Report::gigabytes).orElse(present);
            for (Optional<Integer> other : others) {
                limit = Math.clamp(other.orElse(present), MIN_GIGABYTES, limit);
            }
            if (stored.equals(Optional.of(limit))) {
                return false;
            }
            context.writer().write(context.files().slotWalLimit(), line(limit));
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .log(
                            "changed the default of {} from {}GB to {}GB to match the disk space",
                            PARAMETER,
                            present,
                            limit);
            return true;
        }
    }

    private void updateReport() {
        long now = nanoTime.getAsLong();
        if (now - nextMeasurement >= 0 && !context.rejoin().isUnderWay()) {
            measure(context.files()).ifPresent(measured -> {
                nextMeasurement = now + MEASURE_INTERVAL.toNanos();
                Report report = own.map(last -> last.after(measured, now)).orElse(new Report(measured, now));
                own = Optional.of(report);
                context.problems().slotWalLimit(report.gigabytes());
            });
        }
    }

    /**
     * Stores this node's own limit unless there is one. The first checkpoint of an adopted server precedes any report,
     * and must not invalidate a slot for which the disk has space.
     */
    static void createIfMissing(ServerFiles files, DurableFiles writer) throws IOException {
        if (stored(files).isEmpty()) {
            writer.write(files.slotWalLimit(), line(initial(files)));
        }
    }

    /** Returns the limit in gigabytes with which a server starts for the first time. */
    static int initial(ServerFiles files) {
        return measure(files).orElse(MIN_GIGABYTES);
    }

    /** Counts the present WAL as usable space, so that a slot does not lower its own limit by retaining WAL. */
    private static Optional<Integer> measure(ServerFiles files) {
        try {
            WalSegments wal = new WalSegments(files.wal());
            long used = wal.names().size() * wal.storedSegmentSize().orElse(0L);
            return Optional.of(gigabytesFor(used + Volume.of(files.wal()).freeBytes()));
        } catch (IOException e) {
            // A node has no pg_wal before its clone, and the health checks report a volume that cannot be read.
            LOG.atDebug().setCause(e).log("could not measure the disk space for WAL");
            return Optional.empty();
        }
    }

    static int gigabytesFor(long usableBytes) {
        return Math.clamp((usableBytes / 2) >> 30, MIN_GIGABYTES, MAX_GIGABYTES);
    }

    private static Optional<Integer> stored(ServerFiles files) throws IOException {
        return StateFile.ignoreIfDamaged(
                files.slotWalLimit(),
                StandardCharsets.ISO_8859_1,
                text -> Optional.of(LINE.matcher(text))
                        .filter(Matcher::matches)
                        .map(line -> Integer.valueOf(line.group(1)))
                        .filter(gigabytes -> gigabytes >= MIN_GIGABYTES && gigabytes <= MAX_GIGABYTES));
    }

    private static String line(int gigabytes) {
        return ConfigText.setting(PARAMETER, gigabytes + "GB");
    }
}
