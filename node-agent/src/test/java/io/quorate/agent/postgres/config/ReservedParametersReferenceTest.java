package io.quorate.agent.postgres.config;

import static io.quorate.consensus.manual.ReferencePage.code;

import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.consensus.manual.ReferencePage;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Generates the names and values of the PostgreSQL parameters that Quorate sets. The page supplies the reasons. */
class ReservedParametersReferenceTest {
    private static final Pattern SETTING = Pattern.compile("(?m)^(?!include)(\\w+) = '(.*)'$");
    private static final Path STATE = Path.of("/var/lib/quorate/state/postgres");

    /** The values that depend on the node or its role, or that the main configuration file does not contain. */
    private static final Map<String, String> VARIABLE = Map.of(
            "cluster_name", "the node name",
            "config_file", code(STATE.resolve("postgresql.conf")),
            "listen_addresses", "the host of `postgres.listen`",
            "max_slot_wal_keep_size", "half of the space for `pg_wal`, at least `10GB`",
            "port", "the port of `postgres.listen`",
            "primary_conninfo", "the connection to the primary",
            "primary_slot_name", "this node's slot on the primary",
            "synchronous_standby_names", "the current synchronous standbys");

    @Test
    void the_reference_lists_every_reserved_parameter_default_and_minimum() throws IOException {
        Map<String, String> values = values();
        Set<String> reserved = OwnedSettings.names();

        ReferencePage.named("reserved-parameters.md")
                .table(
                        "reserved",
                        List.of("Parameter", "Value", "Reason"),
                        rows(reserved.stream().filter(name -> !ListenerSettings.NAMES.contains(name)), values))
                .table(
                        "combined",
                        List.of("Parameter", "The agent's value", "Reason"),
                        rows(ListenerSettings.NAMES.stream(), values))
                .table(
                        "defaults",
                        List.of("Parameter", "Default", "Purpose"),
                        values.entrySet().stream()
                                .filter(value -> !reserved.contains(value.getKey()))
                                .map(value -> List.of(code(value.getKey()), value.getValue()))
                                .toList())
                .table(
                        "standby",
                        List.of("Parameter", "Value on a standby", "Reason"),
                        new TreeMap<>(ReplicationTimeouts.IN_RECOVERY)
                                .entrySet().stream()
                                        .map(value -> List.of(code(value.getKey()), code(value.getValue())))
                                        .toList())
                .table(
                        "minimums",
                        List.of("Parameter", "Replacement", "Allowed values"),
                        new TreeMap<>(SettingsRules.FLOORS)
                                .entrySet().stream()
                                        .map(floor -> List.of(code(floor.getKey()), code(floor.getValue())))
                                        .toList())
                .check();
    }

    /** Returns what the agent writes for any supported PostgreSQL version, with the default paths. */
    private static Map<String, String> values() {
        ServerConfig server = new ServerConfig(
                "demo",
                new NodeId("n1"),
                Path.of("/usr/lib/postgresql/17/bin"),
                Path.of("/var/lib/quorate/data"),
                STATE,
                "db1",
                5432,
                STATE.resolveSibling("postgresql.user.conf"),
                STATE.resolveSibling("pg_hba.user.conf"),
                "postgres",
                Path.of("/etc/quorate/secrets"),
                "app",
                "app",
                1L << 30,
                new ReservedSpace(STATE, 0));
        ManagedConfig config = new ManagedConfig(server, new ServerFiles(server.data(), server.state()));
        Map<String, String> values = new TreeMap<>();
        SETTING.matcher(config.text(15) + config.text(17))
                .results()
                .forEach(line -> values.put(line.group(1), line.group(2).isEmpty() ? "empty" : code(line.group(2))));
        values.putAll(VARIABLE);
        return values;
    }

    private static List<List<String>> rows(Stream<String> names, Map<String, String> values) {
        return names.sorted()
                .map(name -> List.of(code(name), Objects.requireNonNull(values.get(name), name)))
                .toList();
    }
}
