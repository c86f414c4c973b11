package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fails a complete copy if the cluster has no primary from which it could catch up. Unlike a copy of the primary, a
 * copy of a backup or a standby outlives the primary, and may then be older than the data that it would replace. A copy of a
 * standby must also pass the {@link CloneComparison}.
 *
 * @param servers all other data nodes, because any of them may have been promoted during the copy
 */
record PrimaryCheckedSource(ServerContext context, CloneSource source, List<Upstream> servers) implements CloneSource {
    private static final Logger LOG = LoggerFactory.getLogger(PrimaryCheckedSource.class);

    /** Lets a failover or a restart finish, so that it does not cost the copy. */
    private static final Duration WAIT = Duration.ofMinutes(1);

    private static final Duration POLL = Duration.ofSeconds(1);

    @Override
    public String name() {
        return source.name();
    }

    @Override
    public Upstream server() {
        return source.server();
    }

    @Override
    public Map<String, String> check(boolean isReceiving, Deadline deadline) throws OperationFailed {
        return source.check(isReceiving, deadline);
    }

    @Override
    public void copy(Path directory, CloneLayout layout, CloneProgress progress, Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        source.copy(directory, layout, progress, stallLimit);
        boolean replacesData = DataDirectoryProbe.state(context.files(), context.rejoin()) == DataDirectory.PRESENT;
        boolean isOfStandby = source instanceof BaseBackup;
        if (!replacesData && !isOfStandby) {
            return;
        }
        long system = DataDirectoryProbe.systemIdentifier(
                        new ServerFiles(directory, context.files().state()))
                .orElseThrow(() -> new OperationFailed("could not read the control file in " + directory));
        Deadline deadline = Deadline.in(stallLimit).atMost(WAIT);
        List<String> reasons = new ArrayList<>();
        Optional<Upstream> primary = findPrimary(system, reasons);
        while (primary.isEmpty() && !deadline.hasPassed()) {
            progress.phase("waiting for a primary");
            Thread.sleep(POLL.toMillis());
            reasons.clear();
            primary = findPrimary(system, reasons);
        }
        if (primary.isEmpty() && replacesData) {
            throw new OperationFailed("the current data is kept, because the copy of " + name()
                    + " has no primary to catch up from: " + String.join("; ", reasons));
        }
        if (primary.isEmpty()) {
            LOG.atWarn()
                    .log(
                            "could not check the copy of {} for missing relation data: {}",
                            name(),
                            String.join("; ", reasons));
        } else if (isOfStandby && isRelay(primary.get())) {
            LOG.atInfo().log(
                    "did not check the copy of {} for missing relation data, because the source's primary is not reachable",
                    name());
        } else if (isOfStandby) {
            progress.phase("comparing the copy with " + primary.get().node());
            compare(directory, primary.get(), Deadline.in(stallLimit));
        }
    }

    private void compare(Path directory, Upstream primary, Deadline deadline)
            throws IOException, SQLException, OperationFailed, InterruptedException {
        ControlData control =
                new RejoinSource(context, primary, deadline).programs().controlData(directory, deadline);
        try (ServerSession session =
                context.sessions().openUpstream(primary, context.secrets().replicationPassword(), deadline)) {
            new CloneComparison(context, server().node(), directory, control).requireComplete(session);
        }
    }

    private Optional<Upstream> findPrimary(long system, List<String> reasons) {
        for (Upstream server : servers) {
            try {
                if (new RejoinSource(context, server, Deadline.in(WAIT))
                        .run(session -> session.isTrue(
                                "SELECT (?::boolean OR NOT pg_is_in_recovery()) AND system_identifier = ?::bigint FROM pg_control_system()",
                                Boolean.toString(isRelay(server)),
                                Long.toString(system)))) {
                    return Optional.of(server);
                }
                reasons.add(server.node() + " is not a primary of that database system");
            } catch (OperationFailed e) {
                reasons.add(String.valueOf(e.getMessage()));
            }
        }
        return Optional.empty();
    }

    /** Returns true for the standby of a source from which the copy catches up. */
    private boolean isRelay(Upstream server) {
        return server.isSource() && context.cluster().isFollowingStandby();
    }
}
