package io.quorate.agent.postgres.monitor;

import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.postgres.Complaint;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerLog;
import io.quorate.common.ProblemCode;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Why a standby does not stream, as its PostgreSQL says it. Its receiver tries again every 5 s and complains each time: what it has not said
 * for a while is not so any more. Used by one thread.
 */
final class StreamingComplaint {
    static final Duration INTERVAL = Duration.ofSeconds(6);
    private static final int MOST = 64 << 10;

    private final ServerLog log;
    private final Problems problems;
    private final Duration interval;
    private Optional<Deadline> next = Optional.empty();
    private long beforeLast;
    private long last;

    /** @param interval of the receiver's attempts, and a little more */
    StreamingComplaint(ServerLog log, Problems problems, Duration interval) {
        this.log = log;
        this.problems = problems;
        this.interval = interval;
    }

    /** Reads the log only while a standby that answers ought to stream and does not. */
    void look(ServerObservation server) {
        boolean isMissing = server.process() == ServerProcess.IN_RECOVERY
                && server.receiver().upstream().isPresent()
                && !server.receiver().isStreaming();
        if (!isMissing) {
            problems.complain(Optional.empty());
            next = Optional.empty();
            return;
        }
        try {
            read();
        } catch (IOException e) {
            problems.complain(Optional.of(ProblemCode.SERVER_LOG_UNREADABLE.remark(
                    "why is not known: PostgreSQL's log cannot be read: " + e.getMessage())));
        }
    }

    private void read() throws IOException {
        if (next.isEmpty()) {
            last = log.written();
            beforeLast = last;
        } else if (!next.get().hasPassed()) {
            return;
        } else {
            problems.complain(Complaint.ofStreaming(log.since(beforeLast, MOST))
                    .map(words -> ProblemCode.WAL_RECEIVER_ERROR.remark("PostgreSQL says: " + words)));
            beforeLast = last;
            last = log.written();
        }
        next = Optional.of(Deadline.in(interval));
    }
}
