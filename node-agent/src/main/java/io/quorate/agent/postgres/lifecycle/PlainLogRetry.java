package io.quorate.agent.postgres.lifecycle;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.ServerLog;
import io.quorate.common.ProblemCode;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a failed start with logging that the agent can read. The first attempt may have logged its error to the
 * logging collector's files, to the system log, to a full volume, or in another language. The remedy depends on the cause (the data, a
 * slot or a setting), so the agent needs the message. An instance is used for one start with all its attempts.
 */
final class PlainLogRetry {
    private static final Logger LOG = LoggerFactory.getLogger(PlainLogRetry.class);
    private static final String TOPIC = "log";

    private final ServerContext context;
    private boolean isRepeated;

    PlainLogRetry(ServerContext context) {
        this.context = context;
    }

    /** Returns true if the next or current attempt is a repetition that logs in a form that the agent can read. */
    boolean isRepeated() {
        return isRepeated;
    }

    /**
     * Decides after a failed attempt whether to repeat it. The attempt after a repetition uses the configured logging
     * again.
     */
    boolean isToBeRepeated(Deadline deadline) throws InterruptedException {
        isRepeated = !isRepeated && !deadline.hasPassed() && !context.programs().isLogPlain(deadline);
        return isRepeated;
    }

    /**
     * Records a successful start. If a repetition succeeded, the cause was temporary, and the server is left running
     * with the changed logging.
     */
    void succeeded() {
        if (isRepeated) {
            LOG.atWarn()
                    .addKeyValue("node", context.settings().node())
                    .log("PostgreSQL started at the second attempt, which logs to {}", location());
        }
        context.problems()
                .report(
                        TOPIC,
                        ProblemCode.SERVER_LOG_REDIRECTED,
                        isRepeated
                                ? List.of(
                                        "PostgreSQL logs to " + location()
                                                + ", in English, until it is restarted, because"
                                                + " the previous start failed without an error message that the agent could read")
                                : List.of());
    }

    private String location() {
        return new ServerLog(context.files(), context.settings().log()).location();
    }
}
