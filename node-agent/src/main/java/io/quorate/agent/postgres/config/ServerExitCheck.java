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
public final class ServerExitCheck {
    private static final Duration EXIT_GRACE_PERIOD = Duration.ofSeconds(5);
    private static final Duration INTERVAL = Duration.ofMillis(10);

    private final ServerContext context;

    public ServerExitCheck(ServerContext context) {
        this.context = context;
    }

    /**
     * Returns the IDs of the server processes that are still running. If postmaster.pid is gone, waits briefly for them
     * to exit first.
     */
    public List<Long> running(Deadline deadline) throws InterruptedException {
        Path lock = LockFile.in(context.files().data());
        Deadline gracePeriod = deadline.atMost(EXIT_GRACE_PERIOD);
        List<Long> running = context.processes().all();
        while (!running.isEmpty() && Files.notExists(lock, LinkOption.NOFOLLOW_LINKS) && !gracePeriod.hasPassed()) {
            Thread.sleep(INTERVAL.toMillis());
            running = context.processes().all();
        }
        return running;
    }
}
