package io.quorate.client.pool;

import io.quorate.client.Endpoint;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Configures and tests PgBouncer's lookup of SCRAM verifiers, through the function of {@link AuthSqlCommand}. */
final class AuthQuery {
    /** Uses no operator and no unqualified name, so that the owner of a database cannot redirect it. */
    private static final String QUERY = "SELECT * FROM quorate_pgbouncer.verifier($1)";

    private AuthQuery() {}

    /** Returns true for a name that needs no escaping and that PostgreSQL does not truncate. */
    static boolean isUser(String name) {
        return name.matches("[a-z0-9_]{1,58}_auth");
    }

    /** Returns the role that runs the lookup, or empty if pgbouncer.ini has no query or another one. */
    static Optional<String> user(String settings) {
        return value(settings, "auth_query").filter(QUERY::equals).flatMap(query -> value(settings, "auth_user"));
    }

    /** Enables the lookup. Another lookup is not replaced, because its roles could no longer log in. */
    static String enable(String settings, String user) throws IOException {
        if (user(settings).equals(Optional.of(user))) {
            return settings;
        }
        if (value(settings, "auth_user").or(() -> value(settings, "auth_query")).isPresent()) {
            throw new IOException(
                    "pgbouncer.ini already has another auth_user or auth_query: remove both settings, or use --directory and --port for a second pool");
        }
        return settings.replaceFirst(
                "(?m)^\\[pgbouncer]",
                "$0" + Matcher.quoteReplacement("\nauth_user = " + user + "\nauth_query = " + QUERY));
    }

    private static Optional<String> value(String settings, String name) {
        return Pattern.compile("(?m)^[ \\t]*" + name + "[ \\t]*=(.*)")
                .matcher(settings)
                .results()
                .map(match -> match.group(1).strip())
                .reduce((first, last) -> last);
    }

    /** Checks that the lookup finds the role. PgBouncer itself would report only "bouncer config error" or "no such user". */
    static void test(Login lookup, Endpoint primary, String role) throws IOException {
        String group = lookup.user.replaceFirst("_auth$", "");
        try (Connection connection = lookup.connect(primary);
                PreparedStatement statement = connection.prepareStatement(QUERY.replace("$1", "?"))) {
            statement.setString(1, role);
            try (ResultSet row = statement.executeQuery()) {
                if (!row.next()) {
                    throw new IOException(
                            "role \"" + lookup.user + "\" may not look up role \"" + role
                                    + "\": expected a direct member of the NOLOGIN role \"" + group
                                    + "\" with a SCRAM password, and without SUPERUSER, CREATEROLE, CREATEDB, REPLICATION, BYPASSRLS or a predefined role, also through other roles");
                }
            }
        } catch (SQLException e) {
            throw new IOException(
                    "role \"" + lookup.user + "\" could not look up passwords in database \"" + lookup.database + "\" ("
                            + FailureText.of(e).lines().findFirst().orElse("")
                            + "): run the script of 'clusterctl pgbouncer auth-sql " + group
                            + "' there, and check the role's password and pg_hba.conf rule",
                    e);
        }
    }
}
