package io.quorate.deploy.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps the PostgreSQL parameters of the compared clusters equal. They are read on a standby, so that Patroni also gets
 * the short replication intervals that Quorate sets during recovery.
 */
final class ComparedParameters {
    /** The paths, addresses and names, which necessarily differ. */
    private static final Set<String> NODE_SPECIFIC = Set.of(
            "cluster_name",
            "config_file",
            "data_directory",
            "hba_file",
            "ident_file",
            "port",
            "primary_conninfo",
            "primary_slot_name",
            "synchronous_standby_names",
            "unix_socket_directories");

    private ComparedParameters() {}

    /** Returns the parameters that are set in configuration files. */
    static Map<String, String> configured(ComparedCluster cluster) {
        return read(cluster, "source = 'configuration file' AND name NOT LIKE 'recovery_target%' AND setting <> ''");
    }

    /** Asserts that all parameters are equal, including those that initdb sets, and that replication uses TLS. */
    static void assertEqual(ComparedCluster quorate, ComparedCluster patroni) {
        assertThat(read(patroni, "true")).containsAllEntriesOf(read(quorate, "true"));
        for (ComparedCluster cluster : List.of(quorate, patroni)) {
            assertThat(cluster.sql(
                            cluster.awaitHealthy(),
                            "SELECT count(*) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE ssl"))
                    .as("replication connections with TLS")
                    .isEqualTo("2");
        }
    }

    private static Map<String, String> read(ComparedCluster cluster, String condition) {
        String standby = cluster.awaitHealthy().equals("n1") ? "n2" : "n1";
        return cluster.sql(standby, "SELECT name, current_setting(name) FROM pg_settings WHERE " + condition)
                .lines()
                .map(line -> line.split("\\|", 2))
                .filter(row -> !NODE_SPECIFIC.contains(row[0]))
                .collect(Collectors.toMap(row -> row[0], row -> row[1]));
    }
}
