package io.quorate.agent.feature.health;

import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.LatencyMeter;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.consensus.ratis.RaftDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Times a small flush in one directory. PostgreSQL's own statistics need {@code track_wal_io_timing}, omit the WAL
 * receiver, and show nothing while a flush hangs. The probe has its own thread, because it can hang too.
 */
final class FlushProbe implements AutoCloseable {

    private final LatencyMeter meter = LatencyMeter.ofDisk();
    private final TaskRunner task;

    /** Creates a probe that writes only while the condition holds. */
    FlushProbe(Path directory, BooleanSupplier mayWrite) {
        task = new TaskRunner(Task.FLUSH_PROBE, () -> mayWrite.getAsBoolean() && flush(directory));
    }

    void start() {
        task.start();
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

    boolean completesSlowly() {
        return meter.completesSlowly(System.nanoTime());
    }

    @Override
    public void close() {
        task.stopAfterCurrentRun();
    }
}
