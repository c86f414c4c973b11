package io.quorate.agent.feature.upgrade.check;

import static io.quorate.agent.feature.upgrade.check.UpgradeCheckServer.errorOf;
import static io.quorate.agent.feature.upgrade.check.UpgradeFindings.column;
import static io.quorate.agent.feature.upgrade.check.UpgradeFindings.ifAny;
import static io.quorate.agent.feature.upgrade.check.UpgradeFindings.rows;

import io.quorate.agent.postgres.fitness.CatalogQueries;
import io.quorate.agent.postgres.repair.OutputPlugins;
import io.quorate.agent.postgres.session.ServerSession;
import java.sql.SQLException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Checks that this node's installation of the new version has the libraries, extensions, dictionaries and collations
 * that the data uses.
 */
final class UpgradeInstallationCheck {
    private final UpgradeFindings found;
    private final ServerSession newServer;
    private final String newVersion;

    /**
     * This map and the following ones map each requirement to its users, so that the temporary server is queried once
     * for all databases.
     */
    private final Map<String, Set<String>> libraries = new LinkedHashMap<>();

    private final Map<List<String>, Set<String>> extensions = new LinkedHashMap<>();
    private final Map<List<String>, Set<String>> dictionaries = new LinkedHashMap<>();
    private final Map<List<String>, Set<String>> collations = new LinkedHashMap<>();

    /**
     * Creates the check.
     *
     * @param newServer a session with the temporary server of the new version
     */
    UpgradeInstallationCheck(UpgradeFindings found, ServerSession newServer, int targetVersion) {
        this.found = found;
        this.newServer = newServer;
        this.newVersion = "PostgreSQL " + targetVersion;
    }

    void collectSettings(ServerSession session) throws SQLException {
        for (List<String> row : rows(session, CatalogQueries.LOADED)) {
            for (String entry : row.get(1).split(",", -1)) {
                String library = entry.replace("\"", "").strip();
                boolean isPlugin = row.get(0).equals("local_preload_libraries") && !library.contains("/");
                if (!library.isEmpty()) {
                    note(libraries, List.of(isPlugin ? "$libdir/plugins/" + library : library), row.get(0));
                }
            }
        }
    }

    /**
     * Checks that the new version allows the output plugins, and collects them as libraries.
     *
     * @param plugins the plugin of each logical slot, by slot name
     */
    void checkPlugins(ServerSession session, Map<String, String> plugins) throws SQLException {
        plugins.forEach((slot, plugin) -> note(libraries, List.of(plugin), "the logical slot " + slot));
        String query = "SELECT setting, source = 'configuration file' FROM pg_settings WHERE name = ?";
        List<List<String>> before = rows(session, query, OutputPlugins.ALLOWED);
        for (List<String> after : rows(newServer, query, OutputPlugins.ALLOWED)) {
            String allowed = before.stream()
                    .filter(row -> row.get(1).equals("t"))
                    .findFirst()
                    .orElse(after)
                    .get(0);
            plugins.forEach((slot, plugin) -> {
                if (!OutputPlugins.isListed(allowed, plugin)) {
                    found.obstacle(newVersion + " does not allow the output plugin " + plugin + " of slot " + slot
                            + ", because " + OutputPlugins.ALLOWED + " is '" + allowed + "': "
                            + (before.isEmpty()
                                    ? "install a minor version of the current PostgreSQL that has this parameter, restart, and "
                                    : "")
                            + "run " + OutputPlugins.commandToAllow(allowed, plugin));
                }
            });
        }
    }

    void collectDatabase(ServerSession session, String database) throws SQLException {
        note(libraries, column(session, CatalogQueries.LIBRARIES), "database " + database);
        note(extensions, rows(session, "SELECT extname, extversion FROM pg_extension ORDER BY 1"), database);
        note(dictionaries, rows(session, CatalogQueries.DICTIONARIES), database);
        note(collations, rows(session, CatalogQueries.collations(session.majorVersion())), database);
    }

    private static <T> void note(Map<T, Set<String>> users, Collection<T> needed, String user) {
        needed.forEach(
                each -> users.computeIfAbsent(each, none -> new TreeSet<>()).add(user));
    }

    /** Tests all collected requirements on the temporary server. */
    void run() throws SQLException {
        for (Map.Entry<String, Set<String>> library : libraries.entrySet()) {
            errorOf(newServer, newServer.text("SELECT format('LOAD %L', ?::text)", library.getKey()))
                    .ifPresent(error -> ifAny(
                            library.getValue(),
                            users -> found.obstacle(newVersion + " cannot load the library " + library.getKey()
                                    + " (needed by " + users + "): " + error
                                    + ". Install it for that version, or remove what needs it")));
        }
        for (Map.Entry<List<String>, Set<String>> each : extensions.entrySet()) {
            extension(each.getKey().get(0), each.getKey().get(1), each.getValue());
        }
        newServer.execute("SET search_path = pg_catalog, public");
        for (Map.Entry<List<String>, Set<String>> each : dictionaries.entrySet()) {
            dictionary(each.getKey(), each.getValue());
        }
        for (Map.Entry<List<String>, Set<String>> each : collations.entrySet()) {
            collation(each.getKey(), each.getValue());
        }
    }

    private void extension(String name, String version, Set<String> databases) throws SQLException {
        List<String> offered =
                column(newServer, "SELECT default_version FROM pg_available_extensions WHERE name = ?", name);
        String subject = "extension " + name + " " + version;
        if (offered.isEmpty()) {
            report(
                    databases,
                    found::obstacle,
                    subject,
                    "is not installed for " + newVersion + ": install it, or run DROP EXTENSION");
        } else if (!offered.get(0).equals(version)) {
            boolean hasPath = newServer.isTrue(
                    "SELECT EXISTS (SELECT FROM pg_extension_update_paths(?::name) WHERE source = ? AND target = ? AND path IS NOT NULL)",
                    name,
                    version,
                    offered.get(0));
            String update = newServer.text("SELECT format('ALTER EXTENSION %I UPDATE', ?::text)", name);
            String other = "has version " + offered.get(0) + " in " + newVersion;
            if (hasPath) {
                report(databases, found::warning, subject, other + ": after the upgrade, run " + update);
            } else {
                report(
                        databases,
                        found::severe,
                        subject,
                        other
                                + ", and there is no update path to it, so its functions may not match the library: install the same version for both versions of PostgreSQL");
            }
        }
    }

    /**
     * Tests one dictionary on the temporary server. Its options are SQL that the old server has quoted, and are used as
     * pg_dump uses them.
     */
    private void dictionary(List<String> row, Set<String> databases) throws SQLException {
        newServer.execute("BEGIN");
        Optional<String> error = errorOf(
                newServer,
                (row.get(3).isEmpty() ? "" : "CREATE EXTENSION " + row.get(3) + " SCHEMA public CASCADE; ")
                        + "CREATE TEXT SEARCH DICTIONARY public.probe (TEMPLATE = " + row.get(1) + ", " + row.get(2)
                        + ")");
        newServer.execute("ROLLBACK");
        error.ifPresent(text -> report(
                databases,
                found::obstacle,
                "text search dictionary " + row.get(0),
                "does not work in " + newVersion + ": " + text
                        + ". Copy its files into the tsearch_data directory of that version"));
    }

    /**
     * Compares the version of one collation. pg_upgrade records the new version for the predefined collations, so
     * PostgreSQL itself would not warn afterwards.
     */
    private void collation(List<String> row, Set<String> databases) throws SQLException {
        String locale = row.get(1);
        String recorded = row.get(2);
        String query = "SELECT collversion FROM pg_collation WHERE collversion IS NOT NULL AND ";
        List<String> versions = List.of();
        if (row.get(0).equals("i")) {
            String create = newServer.text(
                    "SELECT format('CREATE COLLATION public.probe (provider = icu, locale = %L)', ?::text)", locale);
            Optional<String> error = errorOf(newServer, create);
            if (error.isPresent()) {
                report(
                        databases,
                        found::obstacle,
                        "ICU locale " + locale,
                        "does not work in " + newVersion + ": " + error.get()
                                + ". Install a build with ICU, or replace the collation");
            } else {
                versions = column(newServer, query + "collname = 'probe'");
                newServer.execute("DROP COLLATION public.probe");
            }
        } else {
            versions = column(
                    newServer,
                    query
                            + "collprovider = 'c' AND lower(replace(collcollate::text, '-', '')) = lower(replace(?, '-', ''))",
                    locale);
        }
        if (!recorded.isEmpty() && !versions.isEmpty() && !versions.contains(recorded)) {
            report(
                    databases,
                    found::severe,
                    "collation " + locale,
                    "has version " + versions.get(0) + " in " + newVersion + " instead of " + recorded
                            + ", so its indexes may return wrong results: afterwards REINDEX them, then run ALTER COLLATION ... REFRESH VERSION"
                            + " or ALTER DATABASE ... REFRESH COLLATION VERSION");
        }
    }

    private static void report(Set<String> databases, Consumer<String> finding, String subject, String text) {
        ifAny(databases, names -> finding.accept(subject + " (in database " + names + ") " + text));
    }
}
