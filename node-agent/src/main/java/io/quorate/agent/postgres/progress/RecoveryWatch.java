package io.quorate.agent.postgres.progress;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import java.time.Duration;
import java.util.Optional;

/** Follows a recovery that no operation is waiting for, for example because the agent was restarted during it. Thread-safe. */
public final class RecoveryWatch {
    private static final Duration RECENT = Duration.ofSeconds(5);

    private final ServerContext context;
    private Optional<Watched> watched = Optional.empty();
    private volatile boolean isAdvancing;

    private record Watched(ServerWork work, Deadline deadline) {}

    public RecoveryWatch(ServerContext context) {
        this.context = context;
    }

    /** Records the result of a health check. */
    public synchronized void observe(boolean isStarting) {
        if (!isStarting) {
            watched.ifPresent(ended -> ended.work().close());
            watched = Optional.empty();
        } else if (watched.isEmpty()) {
            ServerWork work = ServerWork.of(context, "recovery");
            watched = Optional.of(new Watched(work, work.extend(Deadline.in(RECENT))));
        }
        isAdvancing =
                watched.filter(recovery -> !recovery.deadline().hasPassed()).isPresent();
    }

    /** Returns whether the server was starting at the last health check and had made progress shortly before. Never blocks. */
    public boolean isAdvancing() {
        return isAdvancing;
    }
}
