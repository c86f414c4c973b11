package io.quorate.agent.postgres.health;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.postgres.datadir.ConfigFileBytes;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Checks the distance to transaction ID and multixact wraparound (manual, section "Preventing Transaction ID Wraparound Failures"). The limits
 * are those of SetTransactionIdLimit and SetMultiXactIdLimit in PostgreSQL's sources.
 */
final class WraparoundCheck {
    private static final long WRAPAROUND = Integer.MAX_VALUE;
    private static final long STOP_MARGIN = 3_000_000;
    private static final long XID_STOP_MARGIN_13 = 1_000_000;
    private static final long MULTIXACT_STOP_MARGIN_13 = 100;
    private static final long VERSION_14 = 140_000;

    /** Below this age the server certainly assigns transaction IDs, and the check consumes none. */
    private static final long PROBE_AGE = 2_100_000_000;

    private static final long EARLIEST_WARNING = 500_000_000;
    private static final long LATEST_WARNING = 1_800_000_000;

    /** The number of transactions that a forced autovacuum is given to finish. */
    private static final long AUTOVACUUM_ALLOWANCE = 200_000_000;

    private static final long MEMBERS = 1L << 32;

    /**
     * Queries the ages and limits. The last column is the number of multixact members per segment: a segment has 32
     * pages, and a page has groups of 4 members in 20 bytes.
     */
    private static final String AGES = "SELECT current_setting('server_version_num'),"
            + " current_setting('autovacuum_freeze_max_age'), current_setting('autovacuum_multixact_freeze_max_age'),"
            + " x.age, " + ConfigFileBytes.bytes("x.datname::text") + ", m.age, "
            + ConfigFileBytes.bytes("m.datname::text")
            + ", (SELECT age(oldest_xid) FROM pg_control_checkpoint()),"
            + " current_setting('block_size')::int / 20 * 4 * 32"
            + " FROM (SELECT datname, age(datfrozenxid) AS age FROM pg_database"
            + " WHERE datconnlimit <> -2 ORDER BY 2 DESC, 1 LIMIT 1) x,"
            + " (SELECT datname, mxid_age(datminmxid) AS age FROM pg_database"
            + " WHERE datconnlimit <> -2 ORDER BY 2 DESC, 1 LIMIT 1) m";

    /**
     * Queries what holds back the VACUUM horizon. Every running statement does so briefly, so only sessions that have
     * done so for a long time are listed.
     */
    private static final String HOLDERS = "SELECT " + ConfigFileBytes.bytes("what") + ", age FROM ("
            + "SELECT format('prepared transaction %L in database \"%s\"', gid, database) AS what,"
            + " age(transaction) AS age FROM pg_prepared_xacts"
            + " UNION ALL SELECT format('replication slot \"%s\"', slot_name)"
            + " || CASE WHEN slot_type = 'physical' THEN ' with standby feedback' ELSE '' END,"
            + " greatest(age(xmin), age(catalog_xmin)) FROM pg_replication_slots"
            + " UNION ALL SELECT CASE WHEN backend_type = 'walsender' AND datname IS NULL"
            + " THEN format('feedback of standby \"%s\"', application_name)"
            + " ELSE format('session with PID %s in database \"%s\"', pid, datname) END,"
            + " greatest(age(backend_xid), age(backend_xmin)) FROM pg_stat_activity"
            + " WHERE pid <> pg_backend_pid() AND backend_type <> 'autovacuum worker'"
            + " AND (backend_type = 'walsender' OR state LIKE 'idle in%' OR xact_start < now() - interval '10 s'"
            + " OR greatest(age(backend_xid), age(backend_xmin)) > 1000000)"
            + ") holders WHERE age IS NOT NULL ORDER BY age DESC, what LIMIT 4";

    private final ServerSession session;
    private final Row ages;

    private WraparoundCheck(ServerSession session) throws SQLException {
        this.session = session;
        this.ages = new Row(session.row(AGES));
    }

    static long countMemberSegments(ServerSession session) throws SQLException {
        return Long.parseLong(session.text("SELECT count(*) FROM pg_ls_dir('pg_multixact/members')"));
    }

    static HealthReport run(ServerSession session, boolean isInRecovery, long memberSegments) throws SQLException {
        WraparoundCheck check = new WraparoundCheck(session);
        List<HealthIssue> issues = new ArrayList<>();
        check.transactionIds(isInRecovery).ifPresent(issues::add);
        check.multixactIds().ifPresent(issues::add);
        check.multixactMembers(memberSegments).ifPresent(issues::add);
        return new HealthReport(true, issues, Optional.of(check.ages.number(3)), Optional.of(check.ages.number(5)));
    }

    /**
     * Checks the transaction ID age. The server recomputes its limit only during VACUUM, so the limit can differ from
     * the catalog. Near the limit, a transaction ID is requested as a test.
     */
    private Optional<HealthIssue> transactionIds(boolean isInRecovery) throws SQLException {
        long age = ages.number(3);
        long limit = WRAPAROUND - (ages.number(0) < VERSION_14 ? XID_STOP_MARGIN_13 : STOP_MARGIN);
        boolean isRefused = isInRecovery
                ? age >= limit
                : Math.max(age, ages.number(7)) >= PROBE_AGE && !session.tryWithTransactionId("SELECT txid_current()");
        String detail = "the oldest transaction ID of database \"" + ages.name(4) + "\" has age " + age
                + ", and writes stop at " + limit;
        if (isRefused) {
            return issue(HealthCondition.XID_LIMIT, detail);
        }
        return age >= warningAge(ages.number(1)) ? issue(HealthCondition.WRAPAROUND_NEAR, detail) : Optional.empty();
    }

    private Optional<HealthIssue> multixactIds() throws SQLException {
        long age = ages.number(5);
        long limit = WRAPAROUND - (ages.number(0) < VERSION_14 ? MULTIXACT_STOP_MARGIN_13 : STOP_MARGIN);
        if (age < warningAge(ages.number(2))) {
            return Optional.empty();
        }
        return issue(
                age >= limit ? HealthCondition.MULTIXACT_LIMIT : HealthCondition.WRAPAROUND_NEAR,
                "the oldest multixact ID of database \"" + ages.name(6) + "\" has age " + age
                        + ", and shared row locks stop at " + limit);
    }

    /**
     * Checks the multixact member space. PostgreSQL forces autovacuum when half of the members are in use, and stops
     * within two segments of the end.
     */
    private Optional<HealthIssue> multixactMembers(long segments) throws SQLException {
        long perSegment = ages.number(8);
        long used = segments * perSegment;
        if (used < MEMBERS / 4 * 3 || !MajorVersions.limitsMultixactMembers((int) (ages.number(0) / 10_000))) {
            return Optional.empty();
        }
        return issue(
                used >= MEMBERS - 2 * perSegment ? HealthCondition.MULTIXACT_LIMIT : HealthCondition.WRAPAROUND_NEAR,
                used * 100 / MEMBERS + " % of the multixact members are in use, and database \"" + ages.name(6)
                        + "\" has the oldest multixact ID");
    }

    private static long warningAge(long freezeMaxAge) {
        return Math.min(LATEST_WARNING, Math.max(EARLIEST_WARNING, freezeMaxAge + AUTOVACUUM_ALLOWANCE));
    }

    private Optional<HealthIssue> issue(HealthCondition condition, String detail) throws SQLException {
        String holders = session.rows(HOLDERS).stream()
                .map(Row::new)
                .map(row -> row.name(0) + " (age " + row.number(1) + ")")
                .collect(Collectors.joining(", "));
        return Optional.of(condition.issue(detail
                + (holders.isEmpty()
                        ? "; no prepared transaction, replication slot or session holds back VACUUM, so check the"
                                + " server log for autovacuum errors"
                        : "; VACUUM is held back by " + holders)));
    }
}
