package io.quorate.deploy.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.SharedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests how a node rejoins when its data differs from the cluster's, because it has extra rows or no data at all. */
@ExtendWith(SharedCluster.class)
@Tag("rejoin")
@Tag("versions")
class RejoinIT {
    private static final String WAL_ON_DISK = "SELECT pg_current_wal_flush_lsn()";

    @Test
    void a_primary_with_unreplicated_rows_is_rewound_before_it_follows(Incident incident) throws SQLException {
        LocalCluster cluster = incident.cluster();
        String primary = incident.primary();
        try (InsertLoad load = incident.load();
                ServerProbe probe = cluster.probe(primary)) {
            incident.awaitRows("rows that all nodes have", load);
            cluster.crashHosts(incident.standbys());
            CompletableFuture<String> unreplicated = insertUnreplicated(cluster, primary, load.table(), probe);
            cluster.crash(primary, "host");
            assertThat(unreplicated.join())
                    .as("the result that the inserting client received")
                    .isNotEqualTo("inserted");
            AgentLog log = AgentLog.of(cluster.node(primary));
            incident.standbys().forEach(cluster::start);
            incident.awaitSuccessor(load);
            Duration rejoin = incident.start(primary);
            assertThat(log.contains("REWIND")).as("rewound: " + log.since()).isTrue();
            incident.report("diverged, rewound", load, rejoin);
            assertNoNodeHas(cluster, ServerProbe.ROW, load.table());
        }
    }

    /**
     * Starts an insert and returns when the row is on the primary's disk. The future completes with the result that the
     * client later receives.
     */
    private static CompletableFuture<String> insertUnreplicated(
            LocalCluster cluster, String primary, String table, ServerProbe probe) throws SQLException {
        String before = probe.value(WAL_ON_DISK);
        CompletableFuture<String> answer = CompletableFuture.supplyAsync(
                () -> {
                    try (ServerProbe client = new ServerProbe(cluster.jdbcUrlOf(primary, Incident.WRITABLE))) {
                        return client.tryInsert(table);
                    }
                },
                command -> new Thread(command, "lonely-client").start());
        cluster.awaitThat(
                "only the primary has the row",
                Incident.WRITABLE,
                () -> !Objects.equals(before, probe.value(WAL_ON_DISK)));
        return answer;
    }

    @Tag("slow")
    @Test
    void a_standby_that_lost_its_data_directory_is_cloned(Incident incident) throws SQLException, IOException {
        LocalCluster cluster = incident.cluster();
        String standby = incident.standbys().get(0);
        try (InsertLoad load = incident.load()) {
            AgentLog log = AgentLog.of(cluster.node(standby));
            cluster.crash(standby, "host");
            Path data = cluster.data(standby);
            Files.move(data, data.resolveSibling("data.lost"));
            Duration rejoin = incident.start(standby);
            incident.report("directory lost, cloned", load, rejoin);
            assertThat(log.contains("CLONE")).as("cloned: " + log.since()).isTrue();
            assertThat(cluster.status().epoch()).isEqualTo(incident.before().epoch());
        }
    }

    private static void assertNoNodeHas(LocalCluster cluster, long row, String table) throws SQLException {
        for (String name : cluster.names()) {
            try (ServerProbe probe = cluster.probe(name)) {
                assertThat(probe.ids(table)).as("on " + name).doesNotContain(row);
            }
        }
    }
}
