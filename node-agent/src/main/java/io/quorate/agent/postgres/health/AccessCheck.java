package io.quorate.agent.postgres.health;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.postgres.config.IdentLine;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigFileBytes;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.session.RefusedByServer;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks whether the application role could connect to its database and write to it. The agent's own sessions cannot
 * show that, because they belong to a superuser and override the settings. An application role or database that was
 * dropped is not checked, and one that is unused may be locked. A role that existed before the adoption may
 * be locked or read-only on purpose, and is checked only after it has been seen to work. This class is not thread-safe.
 */
final class AccessCheck {
    private static final String CLIENTS =
            "(SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'";

    private static final String APPLICATION = "SELECT NOT r.rolcanlogin, r.rolvaliduntil < now(),"
            + " NOT r.rolsuper AND r.rolconnlimit >= 0 AND " + CLIENTS + " AND usesysid = r.oid) >= r.rolconnlimit,"
            + " r.rolconnlimit, NOT d.datallowconn OR d.datconnlimit = -2,"
            + " r.rolsuper IS NOT TRUE AND d.datconnlimit >= 0 AND " + CLIENTS
            + " AND datid = d.oid) >= d.datconnlimit,"
            + " d.datconnlimit, NOT has_database_privilege(r.oid, d.oid, 'CONNECT'),"
            + " s.is_on, s.setrole <> 0, s.setdatabase <> 0,"
            // Quorate creates its replication role first, so a role with a lower OID is older than the cluster.
            + " r.oid < (SELECT oid FROM pg_roles WHERE rolname = '" + UpstreamConfig.REPLICATION_ROLE + "')"
            + " FROM (SELECT) one LEFT JOIN pg_roles r ON r.rolname = ? LEFT JOIN pg_database d ON d.datname = ?"
            + " LEFT JOIN LATERAL (SELECT setrole, setdatabase, split_part(line, '=', 2)::boolean AS is_on"
            + " FROM pg_db_role_setting, unnest(setconfig) line"
            + " WHERE setrole IN (0, r.oid) AND setdatabase IN (0, d.oid)"
            + " AND split_part(line, '=', 1) = 'default_transaction_read_only'"
            + " ORDER BY setrole <> 0 DESC, setdatabase <> 0 DESC LIMIT 1) s ON true";

    /**
     * Queries whether the application role is unused, and whether the application database is. Every cluster gets both,
     * even an adopted cluster whose applications have their own. If there is no other role or database, they count as
     * used even while they are empty.
     */
    private static final String UNUSED = "SELECT (o.has_database OR o.has_role) AND r.rolsuper IS NOT TRUE"
            + " AND NOT EXISTS (SELECT FROM pg_auth_members WHERE member = r.oid)"
            + " AND NOT EXISTS (SELECT FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND refobjid = r.oid"
            + " AND (classid <> 'pg_database'::regclass OR objid IS DISTINCT FROM d.oid)),"
            + " o.has_database AND NOT EXISTS (SELECT FROM pg_shdepend WHERE dbid = d.oid)"
            + " FROM (SELECT) one LEFT JOIN pg_roles r ON r.rolname = ? LEFT JOIN pg_database d ON d.datname = ?,"
            + " LATERAL (SELECT EXISTS (SELECT FROM pg_database WHERE oid IS DISTINCT FROM d.oid AND NOT datistemplate"
            + " AND datname <> '" + UpstreamConfig.DATABASE + "') AS has_database,"
            + " EXISTS (SELECT FROM pg_roles WHERE oid IS DISTINCT FROM r.oid AND rolcanlogin AND NOT rolsuper"
            + " AND rolname <> '" + UpstreamConfig.REPLICATION_ROLE + "') AS has_role) o";

    private static final String SERVER = "SELECT " + CLIENTS + "), current_setting('max_connections'),"
            + " current_setting('superuser_reserved_connections')::int"
            + " + COALESCE(current_setting('reserved_connections', true), '0')::int,"
            + " concat(pg_conf_load_time(), (SELECT sum(hashtext(setconfig::text)) FROM pg_db_role_setting"
            + " WHERE setrole = 0))";

    /**
     * Queries the file that enables default_transaction_read_only. With a syntax error in a file no line is applied,
     * and the server keeps its values.
     */
    private static final String READ_ONLY_IN_FILE = "SELECT bool_or(applied), "
            + ConfigFileBytes.bytes("max(CASE WHEN applied AND lower(name) = 'default_transaction_read_only'"
                    + " THEN CASE WHEN setting::boolean THEN sourcefile END END)")
            + " FROM pg_file_settings";

    /**
     * Queries whether pg_hba.conf rejects all clients. An invalid file is not in effect, and is reported separately.
     * Applications may connect only through a socket, for example behind PgBouncer. Plain peer authentication does not
     * count, because every cluster has that rule.
     */
    private static final String REJECTS_ALL = "WITH rules AS (SELECT * FROM pg_hba_file_rules() WITH ORDINALITY)"
            + " SELECT current_setting('quorate.admits_clients', true) IS NOT DISTINCT FROM 'on'"
            + " AND NOT EXISTS (SELECT FROM rules r WHERE type IS NULL"
            + " OR type = 'local' AND auth_method <> 'reject' AND database <> '{replication}'"
            + " AND (auth_method <> 'peer' OR options <> '{map=" + IdentLine.OWN_MAP + "}')"
            + " AND NOT EXISTS (SELECT FROM rules WHERE ordinality < r.ordinality AND type = 'local'"
            + " AND database = '{all}' AND user_name = '{all}' AND auth_method = 'reject')"
            + " OR type <> 'local' AND auth_method <> 'reject' AND database <> '{replication}'"
            + " AND user_name <> '{" + UpstreamConfig.REPLICATION_ROLE + "}'"
            + " AND NOT EXISTS (SELECT FROM rules WHERE ordinality < r.ordinality AND type = 'host'"
            + " AND database = '{all}' AND user_name = '{all}' AND address = 'all' AND auth_method = 'reject'))";

    private static final Duration BETWEEN_REFUSED_LOGINS = Duration.ofSeconds(10);

    private final ServerContext context;

    /** Identifies the configuration that the fields below describe. */
    private String configuration = "";

    private Optional<String> readOnlyFile = Optional.empty();
    private boolean rejectsAll;
    private boolean hasRoleWorked;
    private boolean usesReservedConnections;
    private Optional<String> loginRefusal = Optional.empty();
    private Optional<Deadline> nextLogin = Optional.empty();

    AccessCheck(ServerContext context) {
        this.context = context;
    }

    List<HealthIssue> run(ServerSession session, Deadline deadline) throws SQLException {
        List<HealthIssue> issues = new ArrayList<>();
        Row server = new Row(session.row(SERVER));
        usesReservedConnections = server.number(0) > server.number(1) - server.number(2);
        if (server.number(0) >= server.number(1) - server.number(2)) {
            issues.add(HealthCondition.CONNECTIONS_EXHAUSTED.issue(
                    server.number(0) + " connections are open, and max_connections is " + server.number(1)
                            + ", of which " + server.number(2) + " are reserved"));
        }
        readConfiguration(session, server.text(3));
        if (nextLogin.filter(Deadline::hasPassed).isPresent()) {
            tryLogin(deadline);
        }
        Row application = new Row(session.row(
                APPLICATION,
                context.settings().applicationRole(),
                context.settings().applicationDatabase()));
        boolean isReadOnlyRole = application.isTrue(8) && application.isTrue(9);
        hasRoleWorked |= !isReadOnlyRole && roleRefusals(application).isEmpty();
        boolean isRestrictedByOwner = application.isTrue(11) && !hasRoleWorked;
        refusals(session, application, isRestrictedByOwner)
                .forEach(why -> issues.add(HealthCondition.CONNECTIONS_REFUSED.issue(why)));
        readOnlySource(application)
                .filter(source -> !(isRestrictedByOwner && isReadOnlyRole))
                .map(source -> HealthCondition.READ_ONLY.issue(
                        "default_transaction_read_only is on for " + role() + " in " + database() + ", set " + source))
                .ifPresent(issues::add);
        return issues;
    }

    /** Returns whether the latest run found connections in use that are reserved for superusers. */
    boolean usesReservedConnections() {
        return usesReservedConnections;
    }

    /** Reads the files only after a reload, because an edit has no effect before that. */
    private void readConfiguration(ServerSession session, String loaded) throws SQLException {
        boolean isNew = !loaded.equals(configuration);
        if (isNew || rejectsAll) {
            rejectsAll = session.isTrue(REJECTS_ALL);
        }
        if (isNew) {
            Row file = new Row(session.row(READ_ONLY_IN_FILE));
            if (file.isTrue(0)) {
                readOnlyFile = file.isNull(1) ? Optional.empty() : Optional.of(file.name(1));
            }
            nextLogin = Optional.of(Deadline.in(Duration.ZERO));
            configuration = loaded;
        }
    }

    /** Finds settings that make every login fail, such as a missing library in {@code session_preload_libraries}. */
    private void tryLogin(Deadline deadline) throws SQLException {
        try {
            context.sessions().openAsClient(deadline).close();
            loginRefusal = Optional.empty();
            nextLogin = Optional.empty();
        } catch (RefusedByServer refusal) {
            loginRefusal = Optional.of(refusal)
                    .filter(RefusedByServer::isForSession)
                    .map(cause -> "a new session fails with " + cause.getMessage());
            nextLogin = Optional.of(Deadline.in(BETWEEN_REFUSED_LOGINS));
        }
    }

    private List<String> refusals(ServerSession session, Row application, boolean isRestrictedByOwner)
            throws SQLException {
        List<String> refusals = new ArrayList<>(loginRefusal.stream().toList());
        if (rejectsAll) {
            refusals.add("no pg_hba.conf rule accepts a client");
        }
        List<String> roleReasons = roleRefusals(application);
        List<String> databaseReasons = databaseRefusals(application);
        if (isRestrictedByOwner || (roleReasons.isEmpty() && databaseReasons.isEmpty())) {
            return refusals;
        }
        Row unused = new Row(session.row(
                UNUSED, context.settings().applicationRole(), context.settings().applicationDatabase()));
        if (!unused.isTrue(0)) {
            refusals.addAll(roleReasons);
        }
        if (!unused.isTrue(0) || !unused.isTrue(1)) {
            refusals.addAll(databaseReasons);
        }
        return refusals;
    }

    private List<String> roleRefusals(Row application) {
        List<String> refusals = new ArrayList<>();
        if (application.isTrue(0)) {
            refusals.add(role() + " has NOLOGIN");
        }
        if (application.isTrue(1)) {
            refusals.add("the password of " + role() + " has expired (VALID UNTIL)");
        }
        if (application.isTrue(2)) {
            refusals.add(role() + " has reached its CONNECTION LIMIT of " + application.number(3));
        }
        if (application.isTrue(7)) {
            refusals.add(role() + " lacks the CONNECT privilege on " + database());
        }
        return refusals;
    }

    private List<String> databaseRefusals(Row application) {
        List<String> refusals = new ArrayList<>();
        if (application.isTrue(4)) {
            refusals.add(database() + " has ALLOW_CONNECTIONS false, or is invalid");
        }
        if (application.isTrue(5)) {
            refusals.add(database() + " has reached its CONNECTION LIMIT of " + application.number(6));
        }
        return refusals;
    }

    /** A setting for the role or the database overrides the configuration files, also when it is off. */
    private Optional<String> readOnlySource(Row application) {
        if (application.isNull(8)) {
            return readOnlyFile.map(file -> "in " + file);
        }
        if (!application.isTrue(8)) {
            return Optional.empty();
        }
        if (application.isTrue(9)) {
            return Optional.of(application.isTrue(10) ? "by ALTER ROLE ... IN DATABASE" : "by ALTER ROLE");
        }
        return Optional.of(application.isTrue(10) ? "by ALTER DATABASE" : "by ALTER ROLE ALL");
    }

    private String role() {
        return "role \"" + context.settings().applicationRole() + "\"";
    }

    private String database() {
        return "database \"" + context.settings().applicationDatabase() + "\"";
    }
}
