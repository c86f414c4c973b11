package io.quorate.agent.postgres.repair;

import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Libraries that settings name and this node does not have: without one of them the server does not start again, or no session begins.
 * They have to be installed on each node; settings for roles and databases come to it by WAL.
 */
public final class PreloadedLibraries {
    public static final String AT_START = "shared_preload_libraries";

    private static final String IN_SESSIONS = "session_preload_libraries";
    private static final String BY_ANYBODY = "local_preload_libraries";
    private static final List<String> SETTINGS = List.of(AT_START, IN_SESSIONS, BY_ANYBODY);

    /** What the next start, or the next session, reads; what is in force where no file says anything. */
    private static final String CONFIGURED =
            "SELECT COALESCE((SELECT setting FROM pg_file_settings WHERE lower(name) = s.name ORDER BY seqno DESC LIMIT 1),"
                    + " boot_val) FROM pg_settings s WHERE name = ?";

    /** The agent had to start the server without one: the configured value is in its files, and not in force. */
    private static final String IS_PASSED_OVER =
            "SELECT EXISTS (SELECT FROM pg_settings WHERE name = '" + AT_START + "' AND source = 'command line')";

    private PreloadedLibraries() {}

    /** What speaks against new parameters, as sentences; those that are recorded already are not refused again. */
    public static List<String> problems(ServerSession session, Map<String, String> wanted, Map<String, String> recorded)
            throws SQLException {
        List<String> problems = new ArrayList<>();
        for (String setting : SETTINGS) {
            String value = wanted.getOrDefault(setting, "");
            if (!value.equals(recorded.getOrDefault(setting, ""))) {
                LibraryPlaces.of(session).missing(setting, value).stream()
                        .map(library -> setting + ": library " + library + " is not installed")
                        .forEach(problems::add);
            }
        }
        return problems;
    }

    /** Why this server would not come up again if it were stopped now. */
    public static List<String> obstaclesToStart(ServerSession session) throws SQLException {
        if (session.isTrue(IS_PASSED_OVER)) {
            return List.of();
        }
        return LibraryPlaces.of(session).missing(AT_START, configured(session, AT_START)).stream()
                .map(library -> "library " + library + ", which " + AT_START
                        + " names, is not installed here: PostgreSQL would not start again; install it, or take it out"
                        + " of that setting")
                .toList();
    }

    /** What this server runs without, and its settings ask for. */
    public static List<String> passedOver(ServerSession session) throws SQLException {
        if (!session.isTrue(IS_PASSED_OVER)) {
            return List.of();
        }
        return LibraryPlaces.of(session).missing(AT_START, configured(session, AT_START)).stream()
                .map(library -> "library " + library + ", which " + AT_START
                        + " names, is not installed here, and PostgreSQL runs without it: install it, and restart this"
                        + " node")
                .toList();
    }

    /** Whose sessions do not begin on this node, also if it were primary. */
    public static List<String> obstaclesToSessions(ServerSession session) throws SQLException {
        LibraryPlaces places = LibraryPlaces.of(session);
        List<String> problems = new ArrayList<>();
        for (String setting : List.of(IN_SESSIONS, BY_ANYBODY)) {
            places.missing(setting, configured(session, setting))
                    .forEach(library -> problems.add("library " + library + ", which " + setting
                            + " names, is not installed here: no session begins; install it, or take it out of that"
                            + " setting" + wayIn(setting)));
        }
        for (SessionSetting setting : SessionSetting.in(session, IN_SESSIONS, BY_ANYBODY)) {
            places.missing(setting.name(), setting.value())
                    .forEach(library -> problems.add("library " + library + " is not installed here, and "
                            + setting.statement() + " holds: such sessions do not begin; install it, or "
                            + setting.reset() + wayIn(setting.name())));
        }
        return problems;
    }

    /** Without it nobody could do what is asked for. */
    private static String wayIn(String setting) {
        return " (a superuser gets in with PGOPTIONS='-c " + setting + "=')";
    }

    private static String configured(ServerSession session, String setting) throws SQLException {
        return session.text(CONFIGURED, setting);
    }
}
