package io.quorate.agent.postgres.repair;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.session.Secrets;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates and repairs the roles, privileges and database that the cluster needs. The roles and privileges that the
 * nodes use are repaired whenever they have been changed. The application's role and database are created if they are
 * missing when the cluster is created, and are never changed. Not thread-safe.
 */
public final class ClusterRoles {
    /**
     * The comment on an application role or database that Quorate has created. It is replicated and backed up with the
     * object, so that any node can distinguish the object from one that existed before an adoption.
     */
    public static final String CREATED_COMMENT = "Created by Quorate";

    /**
     * Two rounds are needed because a role that is created in the first round is granted its privileges in the second.
     */
    private static final int ROUNDS = 2;

    private final ServerConfig settings;
    private final Secrets secrets;
    /**
     * The stored verifier and the replication password that were last found to match. The result is cached because the
     * comparison takes thousands of hash iterations.
     */
    private String matching = "";

    public ClusterRoles(ServerConfig settings, Secrets secrets) {
        this.settings = settings;
        this.secrets = secrets;
    }

    /** Creates the roles and the application database when the cluster is bootstrapped. */
    public void create(ServerSession session) throws SQLException, OperationFailed {
        List<String> failures = new ArrayList<>();
        var _ = repairAll(session, new ArrayList<>(), failures);
        if (!failures.isEmpty()) {
            throw new OperationFailed(String.join("; ", failures));
        }
        if (settings.createsApplication()) {
            createApplicationRole(session);
            createDatabase(session);
        }
    }

    /** Repairs the roles and privileges that the nodes use. Runs only two queries if nothing has changed. */
    public RepairResult reconcile(ServerSession session) throws SQLException, OperationFailed {
        List<String> done = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        NodeRoles roles = repairAll(session, done, problems);
        problems.addAll(roles.problems(settings.superuser()));
        return new RepairResult(done, problems);
    }

    /** Applies all necessary repairs, and returns the resulting state of the roles. */
    private NodeRoles repairAll(ServerSession session, List<String> done, List<String> failures)
            throws SQLException, OperationFailed {
        String password = secrets.replicationPassword();
        NodeRoles roles = readRoles(session);
        List<Repair> repairs = repairs(session, roles, password);
        for (int round = 0; round < ROUNDS && failures.isEmpty() && !repairs.isEmpty(); round++) {
            for (Repair repair : repairs) {
                apply(session, repair, done, failures);
            }
            roles = readRoles(session);
            repairs = repairs(session, roles, password);
        }
        return roles;
    }

    private static void apply(ServerSession session, Repair repair, List<String> done, List<String> problems)
            throws OperationFailed {
        try {
            withoutLogging(session, () -> session.execute(repair.statement()));
            done.add(repair.what());
        } catch (SQLException e) {
            problems.add("could not repair " + repair.what() + ", which the nodes need: " + e.getMessage());
        }
    }

    private NodeRoles readRoles(ServerSession session) throws SQLException {
        return NodeRoles.read(session.row(NodeRoles.QUERY, settings.superuser()));
    }

    private List<Repair> repairs(ServerSession session, NodeRoles roles, String password) throws SQLException {
        String stored = roles.replication()
                .map(NodeRoles.ReplicationRole::storedPassword)
                .orElse("");
        boolean hasPassword = matching.equals(stored + " " + password) || ScramVerifier.matches(stored, password);
        matching = hasPassword ? stored + " " + password : "";
        List<Repair> repairs = new ArrayList<>(
                roles.repairs(settings.superuser(), hasPassword, hasPassword ? "" : ScramVerifier.of(password)));
        AgentRole.neededRepair(session).ifPresent(repairs::add);
        return repairs;
    }

    /**
     * Runs the work in a transaction without statement logging and with a short lock timeout. The statements contain no
     * password, but the SCRAM verifier is confidential too.
     */
    private static void withoutLogging(ServerSession session, ServerSession.Work work)
            throws SQLException, OperationFailed {
        session.inTransaction(() -> {
            session.execute("SET LOCAL log_statement = 'none'");
            session.execute("SET LOCAL log_min_error_statement = 'panic'");
            session.execute("SET LOCAL lock_timeout = '1s'");
            session.rows("SELECT set_config('pg_stat_statements.track', 'none', true)");
            work.run();
        });
    }

    private void createApplicationRole(ServerSession session) throws SQLException, OperationFailed {
        if (session.isTrue("SELECT EXISTS (SELECT FROM pg_authid WHERE rolname = ?)", settings.applicationRole())) {
            return;
        }
        String role = identifier(settings.applicationRole());
        String verifier = ScramVerifier.of(secrets.applicationPassword());
        withoutLogging(session, () -> {
            session.execute("CREATE ROLE " + role + " LOGIN PASSWORD '" + verifier + "'");
            session.execute("COMMENT ON ROLE " + role + " IS '" + CREATED_COMMENT + "'");
        });
    }

    private void createDatabase(ServerSession session) throws SQLException {
        String database = settings.applicationDatabase();
        if (!session.isTrue("SELECT EXISTS (SELECT FROM pg_database WHERE datname = ?)", database)) {
            session.execute(
                    "CREATE DATABASE " + identifier(database) + " OWNER " + identifier(settings.applicationRole()));
            session.execute("COMMENT ON DATABASE " + identifier(database) + " IS '" + CREATED_COMMENT + "'");
        }
    }

    private static String identifier(String name) {
        return "\"" + name.replace("\"", "\"\"") + "\"";
    }
}
