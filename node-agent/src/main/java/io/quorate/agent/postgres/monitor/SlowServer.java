package io.quorate.agent.postgres.monitor;

import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.os.RunningTime;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.health.ServerProgress;
import io.quorate.common.ProblemCode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers a server's latest response and how long the next one has been outstanding, and reports that the server is
 * slow. This class is thread-safe. It holds no lock while it accesses a disk, because it is also called when an
 * observation hangs on that disk.
 */
final class SlowServer {
    private static final Logger LOG = LoggerFactory.getLogger(SlowServer.class);
    private static final String TOPIC = "slow";
    private static final String SLOW_ANSWERS = "PostgreSQL is slow: it responds late to health checks";
    private static final String SLOW_FLUSH = "PostgreSQL is slow: it takes several seconds to flush WAL";

    /**
     * The longest time that the report outlasts the incident. It is kept so that it does not disappear with each late
     * response.
     */
    private static final Duration LONGEST_REPORT = Duration.ofSeconds(10);

    private final ServerContext context;
    private volatile Optional<Watched> watched = Optional.empty();
    private Optional<ServerObservation> known = Optional.empty();
    private OptionalLong lateSince = OptionalLong.empty();
    private Optional<Deadline> endOfReport = Optional.empty();

    private record Watched(long postmaster, ServerProgress progress) {}

    SlowServer(ServerContext context) {
        this.context = context;
    }

    /** Starts watching the given postmaster, and discards the state of any other one. */
    void watch(long postmaster) {
        if (watched.filter(server -> server.postmaster() == postmaster).isEmpty()) {
            forget();
            ServerProgress progress = new ServerProgress(
                    postmaster, context.files(), context.settings().timeouts());
            watched = Optional.of(new Watched(postmaster, progress));
        }
    }

    synchronized void forget() {
        watched = Optional.empty();
        failed();
        endReport();
    }

    /** Records a response, or the role that the control file shows. */
    synchronized void remember(ServerObservation seen) {
        known = Optional.of(seen);
    }

    synchronized Optional<ServerObservation> known() {
        return known;
    }

    synchronized void answered(ServerObservation seen) {
        known = Optional.of(seen);
        lateSince = OptionalLong.empty();
        if (endOfReport.filter(Deadline::hasPassed).isPresent()) {
            LOG.atInfo().addKeyValue("node", context.settings().node()).log("PostgreSQL responds in time again");
            endReport();
        }
    }

    /** Records an error, after which the previous response no longer describes the server. */
    synchronized void failed() {
        known = Optional.empty();
        lateSince = OptionalLong.empty();
        if (endOfReport.filter(Deadline::hasPassed).isPresent()) {
            endReport();
        }
    }

    /**
     * Returns whether a server that has not answered the health query is merely slow.
     *
     * @param waited how long this observation has waited
     */
    synchronized boolean excusesQuery(Duration waited, boolean isWalWaiting) {
        long now = RunningTime.nanoTime();
        lateSince = OptionalLong.of(lateSince.orElse(now - waited.toNanos()));
        return excusesConnection(Duration.ofNanos(now - lateSince.getAsLong()), isWalWaiting);
    }

    synchronized boolean excusesConnection(Duration waited, boolean isWalWaiting) {
        boolean isSlow = watched.filter(server -> server.progress().excusesLateAnswer(waited, isWalWaiting))
                .isPresent();
        if (isSlow) {
            context.sessions().overloaded();
        } else {
            // The session is abandoned now. The wait for its replacement continues this wait, and gets no time limit of
            // its own.
            lateSince = OptionalLong.of(RunningTime.nanoTime() - waited.toNanos());
        }
        return report(isSlow, SLOW_ANSWERS, waited);
    }

    /**
     * Returns true if a primary that has not flushed its WAL is merely slow.
     *
     * @param isReported true if the wait is long enough to be reported to the operator
     */
    synchronized boolean excusesFlush(Duration waited, boolean isReported) {
        boolean isSlow = watched.filter(server -> server.progress().excusesLateFlush(waited))
                .isPresent();
        return isReported ? report(isSlow, SLOW_FLUSH, waited) : isSlow;
    }

    private boolean report(boolean isSlow, String text, Duration waited) {
        if (!isSlow) {
            endReport();
            return false;
        }
        if (endOfReport.isEmpty()) {
            LOG.atInfo().addKeyValue("node", context.settings().node()).log(text);
            context.problems().note(TOPIC, ProblemCode.POSTGRES_SLOW, List.of(text));
        }
        Deadline end = Deadline.in(waited.multipliedBy(2)).atMost(LONGEST_REPORT);
        endOfReport = endOfReport
                .filter(earlier -> earlier.remaining().compareTo(end.remaining()) > 0)
                .or(() -> Optional.of(end));
        return true;
    }

    private void endReport() {
        endOfReport = Optional.empty();
        context.problems().note(TOPIC, List.of());
    }
}
