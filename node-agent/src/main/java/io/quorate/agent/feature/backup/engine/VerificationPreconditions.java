package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.VerificationNotPossible;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.format.ControlData;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** Refuses a verification that could succeed although the cluster's current data cannot be restored. */
final class VerificationPreconditions {
    /** PostgreSQL's archiver pauses for a minute after repeated failures. */
    private static final Duration ARCHIVER_STALL = Duration.ofSeconds(75);

    /** The archiver needs about as long for a file as a query takes, so a slow repository also gets this many queries. */
    private static final int MIN_QUERIES = 4;

    private static final Duration POLL = Duration.ofSeconds(1);
    private static final Duration CONNECT = Duration.ofSeconds(10);
    private static final String POSITION =
            "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END";

    private final ServerContext context;
    private final PgBackRest tool;

    VerificationPreconditions(ServerContext context, BackupPlan plan) {
        this.context = context;
        this.tool = new PgBackRest(context, plan);
    }

    /**
     * Checks that the newest backup belongs to this node's database system and has no permanent damage, and waits until the archive has every segment that
     * this node's server had completed at the start.
     *
     * @param limit shortens the wait for an archive that does not advance
     */
    void require(Consumer<String> phases, Duration limit, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        ControlData control = context.programs().controlData(context.files().data(), deadline);
        BackupInfo info = tool.infoWithFileCheck(deadline);
        StoredBackup newest = info.newest()
                .filter(backup -> backup.system() == control.systemIdentifier())
                .orElseThrow(
                        () -> new VerificationNotPossible(
                                "this node sees no backup in the repository for the current data: there is none yet, or the nodes do not share the repository"));
        if (info.damage(newest.label())
                .filter(damage -> !damage.isClearedByVerification())
                .isPresent()) {
            throw new OperationNotStarted("backup " + RepositoryInspection.describe(tool, info, newest, deadline));
        }
        Lsn position = position(control, deadline);
        long segmentBytes = control.walSegmentBytes();
        Duration stall = limit.compareTo(ARCHIVER_STALL) < 0 ? limit : ARCHIVER_STALL;
        Deadline stallDeadline = Deadline.in(stall);
        Optional<String> last = info.lastSegment();
        int queries = 0;
        while (!reaches(last, position, segmentBytes)) {
            if (stallDeadline.hasPassed() && queries >= MIN_QUERIES) {
                throw new OperationNotStarted("the archive ends with " + last.orElse("no segment")
                        + ", but the server's WAL is at " + position
                        + ", so recent transactions cannot be restored. Check archive_command on the primary");
            }
            phases.accept("waiting for the archive to reach " + position);
            Thread.sleep(POLL.toMillis());
            Optional<String> next = tool.info(deadline).lastSegment();
            queries = next.equals(last) ? queries + 1 : 0;
            stallDeadline = next.equals(last) ? stallDeadline : Deadline.in(stall);
            last = next;
        }
    }

    /** Returns whether the position lies at most in the segment that follows the last archived one. */
    private static boolean reaches(Optional<String> last, Lsn position, long segmentBytes) {
        return last.filter(name ->
                        new Lsn(WalSegments.start(name, segmentBytes).value() + 2 * segmentBytes).isAfter(position))
                .isPresent();
    }

    private Lsn position(ControlData control, Deadline deadline) throws VerificationNotPossible {
        if (context.processes().postmaster().isEmpty()) {
            return control.checkpoint().lsn();
        }
        try (ServerSession session = context.sessions().open(deadline.atMost(CONNECT))) {
            return Lsn.parse(session.text(POSITION));
        } catch (SQLException e) {
            throw new VerificationNotPossible(
                    "could not read the WAL position of this node's server: " + e.getMessage());
        }
    }
}
