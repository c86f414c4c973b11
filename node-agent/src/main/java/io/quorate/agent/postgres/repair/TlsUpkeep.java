package io.quorate.agent.postgres.repair;

import io.quorate.agent.postgres.ServerConfig;
import io.quorate.agent.postgres.Upstream;
import io.quorate.agent.postgres.config.ServedTls;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the TLS configuration of a running server, and tests whether the other nodes can connect to it with TLS. A
 * handshake costs CPU time, so both are done only after a change. Not thread-safe.
 */
public final class TlsUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(TlsUpkeep.class);
    private static final Duration AFTER_FAILURE = Duration.ofMinutes(1);
    private static final String TOPIC = "TLS between nodes";

    private final ServerContext on;
    private final ServedTls served;
    private String reviewed = "";
    private String tried = "";
    private boolean hasLooked;
    private boolean isRefused;
    private Deadline nextTry = Deadline.in(Duration.ZERO);
    private Deadline nextReview = Deadline.in(Duration.ZERO);
    private Deadline again = Deadline.in(Duration.ZERO);

    public TlsUpkeep(ServerContext on) {
        this.on = on;
        this.served = new ServedTls(on);
    }

    public void look(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        boolean isFirst = !hasLooked;
        hasLooked = true;
        boolean hasChanged = served.prepare();
        hasChanged |= review(session, deadline);
        if (hasChanged) {
            // The next check sees the result of the reload.
            session.execute("SELECT pg_reload_conf()");
            return;
        }
        if (isFirst) {
            // A certificate may have been replaced while the agent was not running.
            session.execute("SELECT pg_reload_conf()");
        }
        String inForce = session.text("SHOW ssl") + served.state();
        if (!inForce.equals(tried) || (isRefused && nextTry.hasPassed())) {
            Optional<Boolean> isTaken =
                    session.isTrue("SELECT current_setting('ssl') = 'on'") ? tryIt(deadline) : Optional.of(false);
            on.takenTls().told(isTaken);
            // Retry a failed test later, because high load may have caused the failure.
            isRefused = isTaken.filter(taken -> !taken).isPresent();
            nextTry = Deadline.in(AFTER_FAILURE);
            tried = isTaken.isPresent() ? inForce : "";
        }
    }

    /**
     * Reviews the TLS settings, and returns true if the server must reload its configuration. PostgreSQL does not
     * notice by itself that a certificate was replaced.
     */
    private boolean review(ServerSession session, Deadline deadline)
            throws IOException, SQLException, InterruptedException {
        boolean isFirst = reviewed.isEmpty();
        boolean isNew = !served.state().equals(reviewed);
        boolean mayWorkAgain = served.passesOver() && nextReview.hasPassed();
        if (!(isNew || mayWorkAgain) || !again.hasPassed()) {
            return false;
        }
        nextReview = Deadline.in(AFTER_FAILURE);
        try {
            boolean hasChanged = !served.isPlain() && served.review(session, deadline);
            reviewed = served.state();
            return hasChanged || (isNew && !isFirst);
        } catch (OperationFailed notKnown) {
            // The failure has another cause, which is reported elsewhere.
            LOG.atDebug()
                    .setCause(notKnown)
                    .log("could not determine whether PostgreSQL would start with its settings for TLS");
            again = Deadline.in(AFTER_FAILURE);
            return false;
        }
    }

    private Optional<Boolean> tryIt(Deadline deadline) throws OperationFailed {
        ServerConfig settings = on.settings();
        Upstream self = new Upstream(settings.node(), settings.ownHost(), settings.port(), Epoch.NONE);
        try {
            String refusal = on.sessions().refusalOfTls(self, on.secrets().replicationPassword(), deadline);
            on.problems()
                    .report(
                            TOPIC,
                            ProblemCode.REPLICATION_TLS_REFUSED,
                            refusal.isEmpty()
                                    ? List.of()
                                    : List.of(
                                            "the other nodes cannot connect to this node's PostgreSQL with TLS and use unencrypted connections" + " instead: " + refusal));
            return Optional.of(refusal.isEmpty());
        } catch (SQLException notEvenWithout) {
            LOG.atDebug().setCause(notEvenWithout).log("could not determine yet whether nodes can connect with TLS");
            return Optional.empty();
        }
    }
}
