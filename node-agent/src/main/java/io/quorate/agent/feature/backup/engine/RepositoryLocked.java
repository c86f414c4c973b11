package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.time.Duration;

/**
 * Reports that another process holds a lock that pgBackRest needs. pgBackRest does not wait for its locks. An attempt
 * to archive WAL holds one if archiving is asynchronous, and in recent versions also on a repository host.
 */
final class RepositoryLocked extends OperationFailed {
    private static final long serialVersionUID = 1L;
    private static final Duration MAX_WAIT = Duration.ofSeconds(10);
    private static final Duration PAUSE = Duration.ofMillis(200);

    RepositoryLocked(String message) {
        super(message);
    }

    @FunctionalInterface
    interface Step<E extends Exception> {
        void run() throws E, OperationFailed, InterruptedException;
    }

    /** Runs the step, and repeats it for a few seconds while it fails because of a lock. */
    static <E extends Exception> void retry(Deadline deadline, Step<E> step)
            throws E, OperationFailed, InterruptedException {
        Deadline wait = deadline.atMost(MAX_WAIT);
        while (true) {
            try {
                step.run();
                return;
            } catch (RepositoryLocked locked) {
                if (wait.hasPassed()) {
                    throw locked;
                }
                Thread.sleep(PAUSE.toMillis());
            }
        }
    }
}
