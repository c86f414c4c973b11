package io.quorate.agent.postgres.config;

import io.quorate.agent.os.LockFile;
import io.quorate.agent.postgres.datadir.Deadline;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Checks whether a server that was stopped outside the agent has exited. {@code pg_ctl stop} returns when
 * postmaster.pid disappears, which is shortly before the postmaster exits.
 */
public final class ServerEnd {
    private static final Duration LAST_MOMENT = Duration.ofSeconds(5);
    private static final Duration INTERVAL = Duration.ofMillis(10);

    private final ServerContext on;

    public ServerEnd(ServerContext on) {
        this.on = on;
    }

    /**
     * Returns the IDs of the server processes that are still running. If postmaster.pid is gone, waits briefly for them
     * to exit first.
     */
    public List<Long> running(Deadline deadline) throws InterruptedException {
        Path lock = LockFile.in(on.files().data());
        Deadline lastMoment = deadline.atMost(LAST_MOMENT);
        List<Long> running = on.processes().all();
        while (!running.isEmpty() && Files.notExists(lock, LinkOption.NOFOLLOW_LINKS) && !lastMoment.hasPassed()) {
            Thread.sleep(INTERVAL.toMillis());
            running = on.processes().all();
        }
        return running;
    }
}
