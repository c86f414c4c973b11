package io.quorate.agent.postgres.repair;

import io.quorate.agent.os.NameList;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.common.ClusterOption;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the subscriptions of a primary wait for the synchronous standbys. A subscription has its own
 * {@code synchronous_commit}, which is off by default. Its publisher then discards changes that only the primary has.
 */
public final class SubscriptionDurability {
    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionDurability.class);
    private static final int MOST_NAMES = 10;

    /** The catalog has the value as the user spelled it. */
    private static final String IS_OFF = "lower(subsynccommit) IN ('off', 'false', 'no', '0')";

    /**
     * Has the effect of ALTER SUBSCRIPTION, including the invalidation that makes a running worker read the value. That
     * command would need a login to each database, and would wait for a worker or a session that has locked the
     * subscription. A subscription that a user is altering is left for the next pass, so that the user's command succeeds.
     */
    private static final String TURN_ON = "UPDATE pg_subscription s SET subsynccommit = 'on' FROM pg_database d"
            + " WHERE d.oid = subdbid AND " + IS_OFF
            + " AND s.oid NOT IN (SELECT objid FROM pg_locks"
            + " WHERE classid = 'pg_subscription'::regclass AND mode = 'AccessExclusiveLock')"
            + " RETURNING quote_ident(subname) || ' in database ' || quote_ident(datname)";

    private static final String ENABLED = "SELECT quote_ident(subname), quote_ident(datname), subsynccommit"
            + " FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE subenabled ORDER BY 2, 1";

    private final ServerContext context;

    public SubscriptionDurability(ServerContext context) {
        this.context = context;
    }

    /**
     * Turns {@code synchronous_commit} on wherever it is off, and records that for the event log. Any other value is
     * the user's choice. The agent's sessions wait for no standby, and a failure is only logged, so this cannot keep a
     * new primary from accepting clients. {@link #warnings} reports what is left.
     */
    public void enforce(ServerSession session) {
        if (!isRequired()) {
            return;
        }
        NameList changed = new NameList(MOST_NAMES);
        try {
            session.inTransaction(() -> {
                // DROP SUBSCRIPTION locks the whole catalog while it waits for the publisher.
                session.execute("SET LOCAL lock_timeout = '100ms'");
                if (session.isTrue("SELECT EXISTS (SELECT FROM pg_subscription WHERE " + IS_OFF + ")")) {
                    session.rows(TURN_ON).forEach(row -> changed.add(row.get(0).orElseThrow()));
                }
            });
        } catch (SQLException | OperationFailed e) {
            LOG.atInfo()
                    .addKeyValue("node", context.settings().node())
                    .addKeyValue("reason", e.getMessage())
                    .log("could not enforce synchronous_commit for subscriptions; the next check tries again");
            return;
        }
        if (!changed.isEmpty()) {
            context.problems()
                    .recordRepair("set synchronous_commit = on for subscription " + changed
                            + ", because a failover could otherwise lose rows that the publisher does not send again"
                            + " (" + ClusterOption.ALLOW_ASYNC_SUBSCRIPTIONS.parameter() + " is off)");
        }
    }

    /** Returns a warning for each enabled subscription, in any database, that does not wait for the standbys. */
    public List<String> warnings(ServerSession session) throws SQLException {
        if (!isRequired()) {
            return List.of();
        }
        List<String> warnings = new ArrayList<>();
        for (List<Optional<String>> row : session.rows(ENABLED)) {
            String name = row.get(0).orElseThrow();
            String value = row.get(2).orElseThrow();
            if (SettingsRules.refusal("synchronous_commit", value).isPresent()) {
                warnings.add("subscription " + name + " has synchronous_commit = " + value
                        + ", so a failover can lose rows that its publisher will not send again; in database "
                        + row.get(1).orElseThrow() + ", run ALTER SUBSCRIPTION " + name
                        + " SET (synchronous_commit = on)");
            }
        }
        return List.copyOf(warnings);
    }

    /** Returns true unless the operator is known to accept the loss. */
    private boolean isRequired() {
        return context.cluster()
                .get()
                .filter(state -> state.settings().isAsync()
                        || ClusterOption.ALLOW_ASYNC_SUBSCRIPTIONS.isOn(
                                state.postgresSettings().settings().parameters()))
                .isEmpty();
    }
}
