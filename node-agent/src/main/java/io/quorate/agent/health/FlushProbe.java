package io.quorate.agent.health;

import io.quorate.agent.observation.Latency;
import io.quorate.agent.observation.LatencyMeter;
import io.quorate.agent.os.PeriodicTask;
import io.quorate.consensus.ratis.RaftDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Times a small flush in one directory. PostgreSQL's own statistics need {@code track_wal_io_timing}, omit the WAL
 * receiver, and show nothing while a flush hangs. The probe has its own thread, because it can hang too.
 */
final class FlushProbe implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FlushProbe.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final LatencyMeter meter = LatencyMeter.ofDisk();
    private final PeriodicTask task;

    /** Creates a probe that writes only while the condition holds. */
    FlushProbe(Path directory, BooleanSupplier mayWrite) {
        task = PeriodicTask.conditional(
                "flush-probe",
                () -> mayWrite.getAsBoolean() && flush(directory),
                failure -> LOG.atInfo().log("could not time a flush in \"{}\": {}", directory, failure.toString()));
    }

    void start() {
        task.start(Duration.ZERO, INTERVAL);
    }

    private boolean flush(Path directory) throws IOException {
        meter.begin(System.nanoTime());
        try (FileChannel file = FileChannel.open(
                directory.resolve(RaftDirectory.FLUSH_PROBE),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            file.write(ByteBuffer.allocate(1));
            file.force(false);
        } catch (IOException e) {
            meter.reset();
            throw e;
        }
        meter.end(System.nanoTime(), true);
        return true;
    }

    Optional<Latency> latency() {
        return meter.read(System.nanoTime());
    }

    @Override
    public void close() {
        task.stopAfterCurrentRun();
    }
}
