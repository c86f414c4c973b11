package io.quorate.agent.postgres.repair;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.PostgresSettings;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Detects output plugins of logical slots that this node does not have or does not allow. A standby keeps its copy of a
 * slot without loading the plugin, so the consumer would fail only after a failover.
 */
public final class OutputPlugins {
    /** The parameter that lists the allowed plugins. It was added in minor versions, such as 15.19 and 18.6. */
    public static final String ALLOWED = "output_plugin_libraries";

    private static final String PATH = "dynamic_library_path";

    private static final String SLOTS =
            "SELECT slot_name, plugin FROM pg_replication_slots WHERE plugin IS NOT NULL AND NOT temporary";

    /**
     * Queries what precedes and what follows the cluster-wide value of a parameter: the value of ALTER SYSTEM, and that
     * of this node's own files or the default. It returns no row for an unknown parameter.
     */
    private static final String OTHER_SOURCES =
            "SELECT (SELECT setting FROM pg_file_settings WHERE lower(name) = s.name"
                    + " AND sourcefile LIKE '%/postgresql.auto.conf' ORDER BY seqno DESC LIMIT 1),"
                    + " COALESCE((SELECT setting FROM pg_file_settings WHERE lower(name) = s.name AND sourcefile <> ?"
                    + " ORDER BY seqno DESC LIMIT 1), boot_val) FROM pg_settings s WHERE name = ?";

    private final ServerContext context;
    private final ServerSession session;

    public OutputPlugins(ServerContext context, ServerSession session) {
        this.context = context;
        this.session = session;
    }

    /**
     * Returns a message for each slot whose plugin would not work with the new settings. Slots that are already recorded
     * are checked again only if a relevant parameter changes.
     */
    public List<String> refusals(PostgresSettings wanted) throws SQLException {
        PostgresSettings recorded = context.shared().recorded().settings();
        Map<String, String> plugins = pluginsIn(wanted);
        if (Stream.of(ALLOWED, PATH)
                .allMatch(name -> Objects.equals(
                        wanted.parameters().get(name), recorded.parameters().get(name)))) {
            plugins.entrySet().removeAll(pluginsIn(recorded).entrySet());
        }
        if (plugins.isEmpty()) {
            return List.of();
        }
        LibrarySearchPath path = new LibrarySearchPath(
                LibrarySearchPath.of(session).libdir(), valueWith(wanted, PATH).orElseThrow());
        return problems(plugins, path, valueWith(wanted, ALLOWED));
    }

    /** Returns a message for each permanent or local slot that no consumer could use on this node. */
    public List<String> problems() throws SQLException {
        Map<String, String> plugins = bySlot();
        if (plugins.isEmpty()) {
            return List.of();
        }
        Optional<String> allowed =
                session.row("SELECT current_setting(?, true)", ALLOWED).get(0);
        // A superuser can also allow a plugin only for the consumer's role or database.
        List<String> forSessions = SessionSetting.in(session, ALLOWED).stream()
                .flatMap(setting -> names(setting.value()).stream())
                .toList();
        LibrarySearchPath path = LibrarySearchPath.of(session);
        plugins.values().removeIf(plugin -> forSessions.contains(plugin) && isInstalled(path, plugin));
        return problems(plugins, path, allowed);
    }

    /** Returns the plugins of the permanent slots and of the slots that exist on this node, by slot name. */
    public Map<String, String> bySlot() throws SQLException {
        Map<String, String> plugins = pluginsIn(context.shared().recorded().settings());
        for (List<Optional<String>> row : session.rows(SLOTS)) {
            plugins.put(row.get(0).orElseThrow(), row.get(1).orElseThrow());
        }
        return plugins;
    }

    /** Returns true if the value of output_plugin_libraries names the plugin. PostgreSQL compares the names literally. */
    public static boolean isListed(String allowed, String plugin) {
        return names(allowed).contains(plugin);
    }

    /** Returns the command that adds the plugin to this value of output_plugin_libraries. */
    public static String commandToAllow(String allowed, String plugin) {
        return "clusterctl settings set " + ALLOWED + "='" + (allowed.isBlank() ? "" : allowed + ", ") + plugin + "'";
    }

    private static List<String> problems(
            Map<String, String> plugins, LibrarySearchPath path, Optional<String> allowed) {
        List<String> problems = new ArrayList<>();
        plugins.forEach((slot, plugin) -> {
            String subject = "output plugin " + plugin + " of slot " + slot;
            if (!isInstalled(path, plugin)) {
                problems.add(subject + " is not installed on this node; install it on every data node");
            } else if (allowed.isPresent() && !isListed(allowed.get(), plugin)) {
                problems.add(subject + " is not allowed on this node, because " + ALLOWED + " is '" + allowed.get()
                        + "'; run " + commandToAllow(allowed.get(), plugin));
            }
        });
        return problems;
    }

    private static boolean isInstalled(LibrarySearchPath path, String plugin) {
        return path.missing(ALLOWED, plugin).isEmpty();
    }

    private Optional<String> valueWith(PostgresSettings wanted, String name) throws SQLException {
        return session.rows(OTHER_SOURCES, context.files().settings().toString(), name).stream()
                .findFirst()
                .flatMap(row -> row.get(0)
                        .or(() -> Optional.ofNullable(wanted.parameters().get(name)))
                        .or(() -> row.get(1)));
    }

    private static Map<String, String> pluginsIn(PostgresSettings settings) {
        Map<String, String> plugins = new TreeMap<>();
        settings.slots().stream()
                .filter(PermanentSlot::isLogical)
                .forEach(slot -> plugins.put(slot.name(), slot.plugin()));
        return plugins;
    }

    private static List<String> names(String list) {
        return Stream.of(list.split(","))
                .map(name -> name.strip().replace("\"", ""))
                .toList();
    }
}
