package io.quorate.deploy.maintenance;

import io.quorate.deploy.harness.ServerProbe;
import java.sql.SQLException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Writes WAL on the current primary at a steady rate. It uses logical decoding messages, which need little CPU time. */
final class WalLoad implements AutoCloseable {
    private static final int WRITES_PER_SECOND = 5;

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong written = new AtomicLong();
    private final ServerProbe primary;
    private final long bytesPerWrite;
    private volatile String lastFailure = "none";

    WalLoad(String url, int megabytesPerSecond) {
        primary = new ServerProbe(url);
        bytesPerWrite = ((long) megabytesPerSecond << 20) / WRITES_PER_SECOND;
        thread.execute(this::write);
    }

    long megabytes() {
        return written.get() >> 20;
    }

    String lastFailure() {
        return lastFailure;
    }

    /** Schedules the next write first, so that writes that an outage has prevented are not made up for in a burst. */
    private void write() {
        var _ = thread.schedule(this::write, 1000 / WRITES_PER_SECOND, TimeUnit.MILLISECONDS);
        try {
            primary.value("SELECT set_config('synchronous_commit', 'local', true)"
                    + " || pg_logical_emit_message(true, 'load', repeat(repeat('x', 1024), " + (bytesPerWrite >> 10)
                    + "))");
            written.addAndGet(bytesPerWrite);
        } catch (SQLException e) {
            lastFailure = String.valueOf(e.getMessage());
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
        try {
            if (!thread.awaitTermination(1, TimeUnit.MINUTES)) {
                throw new AssertionError("the WAL load did not stop");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        primary.close();
    }
}
