package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.server.ServerError;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerLog;
import io.quorate.common.ProblemCode;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Reports why a standby is not streaming, using the errors in its server log. The WAL receiver retries every 5s and
 * logs an error each time, so an error that has not been repeated recently no longer applies. Only one thread may use
 * an instance.
 */
final class StreamingErrorReporter {
    static final Duration INTERVAL = Duration.ofSeconds(6);
    private static final int MAX_LOG_BYTES = 64 << 10;

    private final ServerLog log;
    private final Problems problems;
    private final Duration interval;
    private Optional<Deadline> next = Optional.empty();
    private Optional<Marks> marks = Optional.empty();

    /** The ends of the log at the last two checks. */
    private record Marks(ServerLog.Mark beforeLast, ServerLog.Mark last) {}

    /**
     * Creates a reader for the given server log.
     *
     * @param interval slightly more than the WAL receiver's retry interval
     */
    StreamingErrorReporter(ServerLog log, Problems problems, Duration interval) {
        this.log = log;
        this.problems = problems;
        this.interval = interval;
    }

    /** Updates the reported error. The log is read only while a responsive standby should be streaming but is not. */
    void update(ServerObservation server) {
        boolean isMissing = server.process() == ServerProcess.IN_RECOVERY
                && server.receiver().upstream().isPresent()
                && !server.receiver().isStreaming();
        if (!isMissing) {
            problems.setServerError(Optional.empty());
            next = Optional.empty();
            return;
        }
        try {
            read();
        } catch (IOException e) {
            problems.setServerError(Optional.of(ProblemCode.SERVER_LOG_UNREADABLE.remark(
                    "the cause is unknown, because the server log could not be read: " + FailureText.of(e))));
        }
    }

    private void read() throws IOException {
        if (next.isPresent() && !next.get().hasPassed()) {
            return;
        }
        Optional<Marks> earlier = next.flatMap(due -> marks);
        ServerLog.Mark now = log.mark();
        marks = Optional.of(new Marks(earlier.map(Marks::last).orElse(now), now));
        next = Optional.of(Deadline.in(interval));
        if (earlier.isPresent()) {
            problems.setServerError(
                    ServerError.streamingError(log.since(earlier.get().beforeLast(), MAX_LOG_BYTES))
                            .map(message -> ProblemCode.WAL_RECEIVER_ERROR.remark("PostgreSQL reports: " + message)));
        }
    }
}
