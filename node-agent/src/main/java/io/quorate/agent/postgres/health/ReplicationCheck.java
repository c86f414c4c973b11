package io.quorate.agent.postgres.health;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.postgres.health.Activity.State;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Detects commits that wait for a standby, and a standby that does not advance although its WAL receiver is streaming. PostgreSQL does not
 * show since when a process has been waiting, so successive samples are compared. Not thread-safe.
 */
final class ReplicationCheck {
    /**
     * The commit wait that is reported as an issue. The agent needs about {@code wal_sender_timeout} to remove a lost
     * standby from {@code synchronous_standby_names}.
     */
    private static final Duration LONGEST_COMMIT = Duration.ofSeconds(8);

    private static final Duration LONGEST_STALL = Duration.ofSeconds(15);
    private static final int RAPID_SAMPLES = 10;

    private static final String WAITING_COMMITS =
            "SELECT concat_ws(' ', pid, backend_xid, query_start), clock_timestamp() - query_start > '1 s' FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

    /**
     * Queries the replay progress. Paused and delayed replay are excluded, because they are intentional and have their
     * own fields in the status.
     */
    private static final String REPLAY = "SELECT pg_last_wal_replay_lsn(),"
            + " pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn() AND NOT pg_is_wal_replay_paused()"
            + " AND s.wait_event IS DISTINCT FROM 'RecoveryApplyDelay', s.wait_event, r.pid"
            + " FROM pg_stat_wal_receiver r, pg_stat_activity s"
            + " WHERE r.status = 'streaming' AND s.backend_type = 'startup' AND pg_is_in_recovery()";

    private final LongSupplier nanoTime;
    private Map<String, Long> firstSeen = Map.of();

    /** The number of further samples to take rapidly, because a commit was slow. */
    private int rapidSamples;

    ReplicationCheck(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    Optional<HealthIssue> run(ServerSession session, boolean isInRecovery) throws SQLException {
        return isInRecovery ? replay(session) : commits(session);
    }

    boolean hasLastingWait() {
        return rapidSamples > 0
                || firstSeen.values().stream()
                        .anyMatch(since -> nanoTime.getAsLong() - since > LONGEST_COMMIT.toNanos());
    }

    private Optional<HealthIssue> commits(ServerSession session) throws SQLException {
        List<Row> rows = session.rows(WAITING_COMMITS).stream().map(Row::new).toList();
        rapidSamples = rows.stream().anyMatch(row -> row.isTrue(1)) ? RAPID_SAMPLES : Math.max(0, rapidSamples - 1);
        List<String> waiting = rows.stream().map(row -> row.text(0)).toList();
        return hasLasted(waiting, LONGEST_COMMIT)
                ? Optional.of(HealthCondition.COMMITS_WAIT.issue(
                        "a commit has been waiting for more than " + LONGEST_COMMIT.toSeconds() + " s"))
                : Optional.empty();
    }

    private Optional<HealthIssue> replay(ServerSession session) throws SQLException {
        Optional<Row> stalled = session.rows(REPLAY).stream()
                .map(Row::new)
                .filter(row -> row.isTrue(1) || isReceiverStopped(row))
                .findFirst();
        boolean isOverdue = hasLasted(stalled.map(row -> row.text(0)).stream().toList(), LONGEST_STALL);
        return stalled.filter(row -> isOverdue)
                .map(row -> HealthCondition.REPLAY_STALLED.issue("WAL replay on the standby has not advanced beyond "
                        + row.text(0) + " for more than " + LONGEST_STALL.toSeconds() + " s; " + cause(row)));
    }

    private static String cause(Row replay) {
        if (isReceiverStopped(replay)) {
            return "the WAL receiver was stopped by a signal";
        }
        return replay.isNull(2)
                ? "the startup process has no wait event"
                : "the wait event of the startup process is " + replay.text(2);
    }

    private static boolean isReceiverStopped(Row replay) {
        return ActivitySampler.stateOf(replay.number(3)) == State.STOPPED;
    }

    /** Returns whether one of these waits has been in every sample for the given time. */
    private boolean hasLasted(List<String> waits, Duration limit) {
        long now = nanoTime.getAsLong();
        Map<String, Long> current = new HashMap<>();
        waits.forEach(wait -> current.put(wait, firstSeen.getOrDefault(wait, now)));
        firstSeen = current;
        return current.values().stream().anyMatch(since -> now - since >= limit.toNanos());
    }
}
