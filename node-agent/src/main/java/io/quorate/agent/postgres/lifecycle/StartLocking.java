package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.os.StartingServers;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.StartKeys;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Sets and removes the start lock of this node's data directory. Background tasks also rewrite postgresql.auto.conf, so
 * both changes hold the monitor that those tasks hold. Only the operation thread uses this class.
 */
public final class StartLocking {
    private static final Duration POLL = Duration.ofMillis(2);

    /** How long another server may take from reading its configuration to taking its data directory. */
    private static final Duration OTHER_START_TIMEOUT = Duration.ofSeconds(5);

    private final ServerContext context;

    public StartLocking(ServerContext context) {
        this.context = context;
    }

    /**
     * Sets the lock, and waits for the servers that may have read the configuration before that. Each of them has then
     * exited or taken a data directory, where it can be found.
     */
    void lock(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        new StartKeys(context.files()).createForReading(context.writer());
        synchronized (context.live()) {
            context.fence().lockStarts();
        }
        List<Long> starting = StartingServers.all();
        deadline.atMost(OTHER_START_TIMEOUT)
                .await(
                        "for the PostgreSQL processes " + starting + ", which may be starting in this data directory",
                        POLL,
                        () -> starting.stream().noneMatch(StartingServers::isStarting));
    }

    /** Restores the fence and then removes the lock. Does nothing if there is no lock. */
    public void unlock() throws IOException {
        synchronized (context.live()) {
            context.fence().unlockStarts();
        }
    }
}
