package io.quorate.agent.postgres.repair;

import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Detects preloaded libraries that are configured but not installed on this node. A missing library prevents the server
 * from restarting, or sessions from starting. Libraries must be installed on each node, whereas settings for roles and
 * databases reach every node through replication.
 */
public final class PreloadedLibraries {
    public static final String AT_START = "shared_preload_libraries";

    private static final String IN_SESSIONS = "session_preload_libraries";
    private static final String LOCAL_PRELOAD = "local_preload_libraries";
    private static final List<String> SETTINGS = List.of(AT_START, IN_SESSIONS, LOCAL_PRELOAD);

    /**
     * Returns the value that the next server start or the next session will read, or the built-in default if no file
     * sets the parameter.
     */
    private static final String CONFIGURED =
            "SELECT COALESCE((SELECT setting FROM pg_file_settings WHERE lower(name) = s.name ORDER BY seqno DESC LIMIT 1),"
                    + " boot_val) FROM pg_settings s WHERE name = ?";

    /**
     * Checks whether the agent had to start the server without a missing library. The configured value is then still in
     * the files, but is overridden on the command line.
     */
    private static final String IS_OVERRIDDEN =
            "SELECT EXISTS (SELECT FROM pg_settings WHERE name = '" + AT_START + "' AND source = 'command line')";

    private PreloadedLibraries() {}

    /**
     * Returns a message for each library that the new parameters name but that is not installed. Values that are
     * already recorded are not checked again.
     */
    public static List<String> problems(ServerSession session, Map<String, String> wanted, Map<String, String> recorded)
            throws SQLException {
        List<String> problems = new ArrayList<>();
        for (String setting : SETTINGS) {
            String value = wanted.getOrDefault(setting, "");
            if (!value.equals(recorded.getOrDefault(setting, ""))) {
                LibrarySearchPath.of(session).missing(setting, value).stream()
                        .map(library -> setting + ": library " + library + " is not installed")
                        .forEach(problems::add);
            }
        }
        return problems;
    }

    /** Returns a message for each missing library that would prevent this server from restarting. */
    public static List<String> obstaclesToStart(ServerSession session) throws SQLException {
        if (session.isTrue(IS_OVERRIDDEN)) {
            return List.of();
        }
        return LibrarySearchPath.of(session).missing(AT_START, configured(session, AT_START)).stream()
                .map(library -> "library " + library + " is listed in " + AT_START
                        + " but is not installed on this node, so PostgreSQL would fail to restart; install the library, or remove it"
                        + " from that parameter")
                .toList();
    }

    /** Returns a message for each configured library that the server was started without because it is missing. */
    public static List<String> skippedAtStart(ServerSession session) throws SQLException {
        if (!session.isTrue(IS_OVERRIDDEN)) {
            return List.of();
        }
        return LibrarySearchPath.of(session).missing(AT_START, configured(session, AT_START)).stream()
                .map(library -> "library " + library + " is listed in " + AT_START
                        + " but is not installed on this node, so PostgreSQL was started without it; install the library and restart this"
                        + " node")
                .toList();
    }

    /**
     * Returns a message for each missing library that prevents sessions from starting on this node, and would still do
     * so after a promotion.
     */
    public static List<String> obstaclesToSessions(ServerSession session) throws SQLException {
        LibrarySearchPath searchPath = LibrarySearchPath.of(session);
        List<String> problems = new ArrayList<>();
        for (String setting : List.of(IN_SESSIONS, LOCAL_PRELOAD)) {
            searchPath
                    .missing(setting, configured(session, setting))
                    .forEach(library -> problems.add("library " + library + " is listed in " + setting
                            + " but is not installed on this node, so no session can start; install the library, or remove it from that"
                            + " parameter" + connectionHint(setting)));
        }
        for (SessionSetting setting : SessionSetting.in(session, IN_SESSIONS, LOCAL_PRELOAD)) {
            searchPath
                    .missing(setting.name(), setting.value())
                    .forEach(library -> problems.add(
                            "library " + library + " is not installed on this node, but " + setting.statement()
                                    + " is in effect, so the affected sessions cannot start; install the library, or run "
                                    + setting.reset() + connectionHint(setting.name())));
        }
        return problems;
    }

    /**
     * Returns a hint on how to connect despite the missing library. Without it, the operator could not run the
     * suggested statement.
     */
    private static String connectionHint(String setting) {
        return " (a superuser can connect with PGOPTIONS='-c " + setting + "=')";
    }

    private static String configured(ServerSession session, String setting) throws SQLException {
        return session.text(CONFIGURED, setting);
    }
}
