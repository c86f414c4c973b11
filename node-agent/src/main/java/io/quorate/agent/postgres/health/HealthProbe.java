package io.quorate.agent.postgres.health;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigFileBytes;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.session.HostFault;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Runs all health checks for one run of the server. It keeps its own session, so that the health query, on which the
 * lease depends, never waits for these checks. This class is not thread-safe.
 */
public final class HealthProbe implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    /**
     * The interval of the checks that write a file, parse the certificate, or list a directory of up to 82,000 files.
     */
    private static final Duration FILE_INTERVAL = Duration.ofSeconds(10);

    private static final String SERVER = "SELECT pg_is_in_recovery(), current_setting('ssl') = 'on', "
            + ConfigFileBytes.bytes("current_setting('ssl_cert_file')")
            + ", (SELECT backend_type = 'client backend' FROM pg_stat_activity WHERE pid = pg_backend_pid()),"
            + " current_setting('server_version_num')";

    private final ServerContext context;
    private final AccessCheck access;
    private final ReplicationCheck replication;
    private final LongSupplier nanoTime;
    private final KnownDamage damage;
    private Optional<ServerSession> kept = Optional.empty();
    private long nextFileCheck;
    private List<HealthIssue> fileIssues = List.of();
    private long memberSegments;
    private boolean hasAmpleSpace;

    public HealthProbe(ServerContext context, KnownDamage damage, LongSupplier nanoTime) {
        this.damage = damage;
        this.context = context;
        this.access = new AccessCheck(context);
        this.replication = new ReplicationCheck(nanoTime);
        this.nanoTime = nanoTime;
        this.nextFileCheck = nanoTime.getAsLong();
    }

    /** Returns an issue for each of the server's volumes that is low on disk space. The server need not be running. */
    public static List<HealthIssue> lowSpace(ServerContext context) throws IOException {
        return new VolumeCheck(context).lowSpace();
    }

    /** Returns true if a session is open, so that the next run needs no new backend. */
    public boolean hasSession() {
        return kept.isPresent();
    }

    /** Returns true if the last run has succeeded, and has found neither a lasting wait nor a volume that could soon be full. */
    public boolean isIdle() {
        return hasSession() && hasAmpleSpace && !replication.hasLastingWait();
    }

    public HealthReport run() throws IOException, SQLException {
        ServerSession session;
        try {
            session = kept.isPresent() ? kept.get() : open();
        } catch (RefusedByServer refusal) {
            return refused(refusal);
        }
        kept = Optional.empty();
        try {
            Row server = new Row(session.row(SERVER));
            HealthReport report = check(session, server);
            // Do not keep a session that uses a max_wal_senders slot, which could lock out a standby, or a reserved
            // connection, which could lock out the operator.
            boolean mayBeKept = session.mayBeKept() && server.isTrue(3) && !access.usesReservedConnections();
            kept = mayBeKept ? Optional.of(session) : Optional.empty();
            return report;
        } finally {
            if (kept.isEmpty()) {
                session.close();
            }
        }
    }

    private ServerSession open() throws SQLException {
        return HealthQuery.prepare(context.sessions().openNew(Deadline.in(LIMIT)), LIMIT);
    }

    /**
     * Converts a rejected login into a report. A rejection that concerns only the agent's role or database says nothing
     * about clients, and is rethrown. So is a fault of the host, which {@link LoginCheck} reports if it lasts.
     */
    private static HealthReport refused(RefusedByServer refusal) throws RefusedByServer {
        boolean concernsClients = refusal.isOutOfConnections() || refusal.isForSession();
        if (!concernsClients || HostFault.of(refusal).isPresent()) {
            throw refusal;
        }
        HealthCondition condition = refusal.isOutOfConnections()
                ? HealthCondition.CONNECTIONS_EXHAUSTED
                : HealthCondition.CONNECTIONS_REFUSED;
        return HealthReport.UNCHECKED.and(List.of(condition.issue(String.valueOf(refusal.getMessage()))));
    }

    private HealthReport check(ServerSession session, Row server) throws IOException, SQLException {
        boolean isInRecovery = server.isTrue(0);
        damage.readStatistics(session);
        List<HealthIssue> issues = new ArrayList<>(access.run(session, Deadline.in(LIMIT)));
        replication.run(session, isInRecovery).ifPresent(issues::add);
        // A failed write is retried immediately, because a failure that lasts for 5s causes a switchover.
        boolean hasFailedWrite =
                fileIssues.stream().anyMatch(issue -> issue.condition() == HealthCondition.VOLUME_FULL);
        if (hasFailedWrite || nanoTime.getAsLong() - nextFileCheck >= 0) {
            checkFiles(session, server);
        }
        issues.addAll(fileIssues);
        hasAmpleSpace = new VolumeCheck(context).hasAmpleSpace();
        issues.addAll(hasAmpleSpace ? List.of() : new VolumeCheck(context).full());
        MajorVersions.requiredUpdate((int) server.number(4))
                .ifPresent(version ->
                        issues.add(HealthCondition.SERVER_OUTDATED.issue(version + " or later is required")));
        return WraparoundCheck.run(session, isInRecovery, memberSegments).and(issues);
    }

    private void checkFiles(ServerSession session, Row server) throws IOException, SQLException {
        List<HealthIssue> issues = new ArrayList<>(new VolumeCheck(context).unwritable());
        if (server.isTrue(1)) {
            CertificateCheck.run(context.files().data().resolve(server.name(2)), Instant.now())
                    .ifPresent(issues::add);
        }
        memberSegments = WraparoundCheck.countMemberSegments(session);
        damage.forgetRepaired(session);
        fileIssues = issues;
        nextFileCheck = nanoTime.getAsLong() + FILE_INTERVAL.toNanos();
    }

    @Override
    public void close() {
        kept.ifPresent(ServerSession::close);
        kept = Optional.empty();
    }
}
