package io.quorate.agent.core.fencing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Allows the guard in one slot to sleep, by keeping its named pipe open for writing. The guard sleeps by reading that
 * pipe, so it wakes up when the permit is revoked or this process exits, and cannot sleep again until the next grant.
 * Accessed only under the lock of {@link Guard}.
 */
final class GuardSleepPermit {
    private static final Logger LOG = LoggerFactory.getLogger(GuardSleepPermit.class);

    private final Path pipe;
    private @Nullable FileChannel writer;

    GuardSleepPermit(Path pipe) {
        this.pipe = pipe;
    }

    boolean isGranted() {
        return writer != null;
    }

    /** Opens the pipe if it exists. A guard of an earlier version, or one that cannot use bash, creates none. */
    void grant() {
        if (isGranted() || !Files.exists(pipe)) {
            return;
        }
        try {
            // Opening a pipe only for writing would block while it has no reader; see fifo(7).
            writer = FileChannel.open(pipe, StandardOpenOption.READ, StandardOpenOption.WRITE);
        } catch (IOException e) {
            LOG.atDebug().setCause(e).log("could not open pipe {}; the guard keeps polling", pipe);
        }
    }

    void revoke() {
        FileChannel open = writer;
        writer = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                throw new UncheckedIOException("could not close pipe " + pipe, e);
            }
        }
    }
}
