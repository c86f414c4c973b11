package io.quorate.agent.postgres.repair;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.core.server.Upstream;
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
public final class ServerTlsReconciler {
    private static final Logger LOG = LoggerFactory.getLogger(ServerTlsReconciler.class);
    private static final Duration AFTER_FAILURE = Duration.ofMinutes(1);
    private static final String TOPIC = "TLS between nodes";

    private final ServerContext context;
    private final ServedTls served;
    private String reviewed = "";
    private String tried = "";
    /** True at first, because a certificate may have been replaced while the agent was not running. */
    private boolean isReloadDue = true;

    private boolean isRefused;
    private Deadline nextTry = Deadline.in(Duration.ZERO);
    private Deadline nextReview = Deadline.in(Duration.ZERO);
    private Deadline retryAfter = Deadline.in(Duration.ZERO);

    public ServerTlsReconciler(ServerContext context) {
        this.context = context;
        this.served = new ServedTls(context);
    }

    public void reconcile(ServerSession session, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        boolean hasChanged = served.prepare();
        isReloadDue |= hasChanged;
        hasChanged |= review(session, deadline);
        isReloadDue |= hasChanged;
        if (isReloadDue) {
            session.execute("SELECT pg_reload_conf()");
            isReloadDue = false;
        }
        if (hasChanged) {
            // The next check sees the result of the reload.
            return;
        }
        String inEffect = session.text("SHOW ssl") + served.state();
        if (!inEffect.equals(tried) || (isRefused && nextTry.hasPassed())) {
            Optional<Boolean> isAccepted = session.isTrue("SELECT current_setting('ssl') = 'on'")
                    ? testTlsConnection(deadline)
                    : Optional.of(false);
            context.tlsAcceptance().set(isAccepted);
            // Retry a failed test later, because high load may have caused the failure.
            isRefused = isAccepted.filter(accepted -> !accepted).isPresent();
            nextTry = Deadline.in(AFTER_FAILURE);
            tried = isAccepted.isPresent() ? inEffect : "";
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
        boolean mayWorkAgain = served.hasOverrides() && nextReview.hasPassed();
        if (!(isNew || mayWorkAgain) || !retryAfter.hasPassed()) {
            return false;
        }
        nextReview = Deadline.in(AFTER_FAILURE);
        try {
            boolean hasChanged = !served.isDefault() && served.review(session, deadline);
            reviewed = served.state();
            return hasChanged || (isNew && !isFirst);
        } catch (OperationFailed e) {
            // The failure has another cause, which is reported elsewhere.
            LOG.atDebug()
                    .setCause(e)
                    .log("could not determine whether PostgreSQL would start with its settings for TLS");
            retryAfter = Deadline.in(AFTER_FAILURE);
            return false;
        }
    }

    private Optional<Boolean> testTlsConnection(Deadline deadline) throws OperationFailed {
        ServerConfig settings = context.settings();
        Upstream self = new Upstream(settings.node(), settings.ownHost(), settings.port(), Epoch.NONE);
        try {
            String refusal =
                    context.sessions().tlsFailure(self, context.secrets().replicationPassword(), deadline);
            context.problems()
                    .report(
                            TOPIC,
                            ProblemCode.REPLICATION_TLS_REFUSED,
                            refusal.isEmpty()
                                    ? List.of()
                                    : List.of(
                                            "the other nodes cannot connect to this node's PostgreSQL with TLS and use unencrypted connections"
                                                    + " instead: " + refusal));
            return Optional.of(refusal.isEmpty());
        } catch (SQLException plaintextFailed) {
            LOG.atDebug().setCause(plaintextFailed).log("could not determine yet whether nodes can connect with TLS");
            return Optional.empty();
        }
    }
}
