package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.common.ProblemCode;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A start that ended, and said why where the agent does not read it: in the files of PostgreSQL's collector, in the system's log, or in
 * another language. What helps depends on the reason (its data, a slot, a setting), so it is repeated with its words for the agent. For one
 * start with all its attempts.
 */
final class UnheardStart {
    private static final Logger LOG = LoggerFactory.getLogger(UnheardStart.class);
    private static final String TOPIC = "log";

    private final ServerContext on;
    private boolean isRepeated;

    UnheardStart(ServerContext on) {
        this.on = on;
    }

    /** The attempt that comes next, or goes on, speaks to the agent. */
    boolean isRepeated() {
        return isRepeated;
    }

    /** After an attempt has ended. The one after a repeated one is as configured again. */
    boolean isToBeRepeated(Deadline deadline) throws InterruptedException {
        isRepeated = !isRepeated && !deadline.hasPassed() && !on.programs().isLogPlain(deadline);
        return isRepeated;
    }

    /** What kept it down has passed by itself: it is left as it runs. */
    void succeeded() {
        if (isRepeated) {
            LOG.atWarn()
                    .addKeyValue("node", on.settings().node())
                    .log(
                            "PostgreSQL started at the second attempt, which logs to {}",
                            on.files().log());
        }
        on.problems()
                .report(
                        TOPIC,
                        ProblemCode.SERVER_LOG_REDIRECTED,
                        isRepeated
                                ? List.of("PostgreSQL logs to " + on.files().log()
                                        + ", in English, until it is restarted:"
                                        + " the start before ended without a reason that could be read")
                                : List.of());
    }
}
