package io.quorate.agent.feature.backup;

import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.local.TestServer;
import java.util.ArrayList;
import java.util.List;

/** Gives all roles of a server the settings that break a program whose sessions are not protected. */
public final class HostileSettings {
    private HostileSettings() {}

    /** Applies the settings that any role can override. */
    public static void applyOrdinary(TestServer node) {
        List<String> settings = new ArrayList<>(List.of(
                "statement_timeout = 1",
                "lock_timeout = 1",
                "idle_in_transaction_session_timeout = 1",
                "default_transaction_read_only = on",
                "default_transaction_isolation = serializable",
                "search_path = nowhere",
                "client_encoding = LATIN1",
                "DateStyle = German",
                "client_min_messages = debug5",
                "exit_on_error = on",
                "local_preload_libraries = missing_library"));
        if (version(node) >= 14) {
            // The agent turns this one off only after it has logged in to another node.
            settings.add("idle_session_timeout = '1s'");
        }
        if (version(node) >= 17) {
            settings.add("transaction_timeout = '100ms'");
        }
        settings.forEach(setting -> node.execute("ALTER ROLE ALL SET " + setting));
    }

    /** Also applies those that only a superuser can override. */
    public static void apply(TestServer node) {
        applyOrdinary(node);
        node.execute("CREATE ROLE powerless; ALTER ROLE CURRENT_USER SET role = powerless");
        node.execute("ALTER ROLE ALL SET session_preload_libraries = missing_library");
        node.execute("ALTER ROLE ALL SET temp_file_limit = 0");
        if (version(node) >= 17) {
            node.execute(
                    "CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no login''; END'");
            node.execute("CREATE EVENT TRIGGER refuse ON login EXECUTE FUNCTION refuse()");
        }
    }

    private static int version(TestServer node) {
        return DataDirectoryProbe.majorVersion(node.settings().data()).orElseThrow();
    }
}
