package io.quorate.agent.postgres.repair;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Warns about subscriptions that do not wait for the synchronous standbys. A subscription has its own
 * {@code synchronous_commit}, which is off by default. Its publisher then discards changes that only the primary has.
 */
public final class SubscriptionWarnings {
    private static final String ENABLED = "SELECT quote_ident(subname), quote_ident(datname), subsynccommit"
            + " FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE subenabled ORDER BY 2, 1";

    private SubscriptionWarnings() {}

    /** Returns a warning for each such subscription in any database, unless the durability is known to be async. */
    public static List<String> check(ServerContext context, ServerSession session) throws SQLException {
        if (context.cluster().get().filter(state -> state.settings().isAsync()).isPresent()) {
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
}
