package io.quorate.deploy.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.quorate.consensus.model.Lsn;
import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests recovery targets in a running cluster, where restores and undos put several database systems into one
 * repository.
 */
@Tag("slow")
@Tag("restore")
class RestoreTargetsIT {
    private static final Duration LONG = Duration.ofMinutes(3);
    private static final String ROWS = "SELECT string_agg(id::text, ' ' ORDER BY id) FROM t";

    private static ProgramRun restore(LocalCluster cluster, String... options) {
        List<String> arguments = new ArrayList<>(List.of("restore", "--yes", "--output=json"));
        arguments.addAll(List.of(options));
        return cluster.run("clusterctl", arguments.toArray(String[]::new));
    }

    private static JsonNode assertRestores(LocalCluster cluster, String... options) {
        ProgramRun run = restore(cluster, options);
        assertThat(run.exitCode()).as(() -> run.output() + cluster.describe()).isZero();
        return run.json();
    }

    @Test
    void targets_are_found_in_the_right_database_system_and_the_actual_loss_is_reported() throws IOException {
        LocalCluster cluster = LocalCluster.up(1, Map.of());
        try (BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            List<String> initialBackups = backups.labels();
            String first = initialBackups.getLast();
            backups.sql("CREATE TABLE t AS SELECT 1 AS id");
            String xid = backups.sql("INSERT INTO t VALUES (2) RETURNING pg_current_xact_id()");
            backups.sql("INSERT INTO t VALUES (3)");
            String lsn = Lsn.parse(backups.sql("SELECT pg_create_restore_point('it''s time')"))
                    .toString();

            Instant acknowledged = Instant.EPOCH;
            int lost = 0;
            String insert = "INSERT INTO t SELECT 9 FROM pg_control_system() WHERE system_identifier = "
                    + backups.sql("SELECT system_identifier FROM pg_control_system()") + " RETURNING id";
            CompletableFuture<JsonNode> running =
                    CompletableFuture.supplyAsync(() -> assertRestores(cluster, "--to=name:it's time"));
            while (!running.isDone()) {
                Instant before = Instant.now();
                if (!cluster.run("psql", "PRIMARY", "-AtXqc", insert)
                        .stdout()
                        .strip()
                        .equals("9")) {
                    break;
                }
                acknowledged = before;
                lost++;
            }
            JsonNode result = running.join();
            assertThat(backups.sql(ROWS)).isEqualTo("1 2 3");
            assertThat(result.path("lsn").asText()).isEqualTo(lsn);
            assertThat(result.path("backup").asText()).isEqualTo(first);
            assertThat(lost).isPositive();
            assertThat(result.at("/loss/transactions").asInt()).isGreaterThanOrEqualTo(lost);
            assertThat(Instant.parse(result.at("/loss/until").asText())).isAfter(acknowledged);

            cluster.awaitThat(
                    "the restored data has a backup", LONG, () -> !initialBackups.containsAll(backups.labels()));
            String repeated = Lsn.parse(backups.sql("SELECT pg_create_restore_point('it''s time')"))
                    .toString();
            assertThat(restore(cluster, "--to=name:it's time").stderr())
                    .contains("ambiguous", "--to lsn:" + lsn, "--to lsn:" + repeated);
            assertRestores(cluster, "--to=xid:" + xid, "--inclusive", "--backup=" + first);
            assertThat(backups.sql(ROWS)).isEqualTo("1 2");
        }
    }

    @Test
    void a_time_target_restores_the_data_that_was_in_use_at_that_time() throws IOException {
        LocalCluster cluster = LocalCluster.up(1, Map.of());
        try (BackupRepository backups = new BackupRepository(cluster)) {
            backups.turnOn();
            List<String> initialBackups = backups.labels();
            String first = initialBackups.getLast();
            backups.sql("CREATE TABLE t AS SELECT 1 AS id");
            String before = backups.sql("SELECT now()");
            backups.sql("INSERT INTO t VALUES (2)");
            assertRestores(cluster, "--to=" + before);
            cluster.awaitThat(
                    "the restored data has a backup", LONG, () -> !initialBackups.containsAll(backups.labels()));
            backups.sql("INSERT INTO t VALUES (3)");
            String timeInRestoredData = backups.sql("SELECT now()");
            backups.sql("INSERT INTO t VALUES (4)");
            cluster.succeed("clusterctl", "restore", "--undo", "--yes");
            backups.sql("INSERT INTO t VALUES (5)");
            String afterUndo = backups.sql("SELECT now()");
            backups.sql("INSERT INTO t VALUES (6)");

            assertThat(restore(cluster, "--to=" + timeInRestoredData, "--backup=" + first)
                            .stderr())
                    .contains("that data has no backup");
            assertRestores(cluster, "--to=" + afterUndo);
            assertThat(backups.sql(ROWS)).isEqualTo("1 2 5");
            assertRestores(cluster, "--to=" + timeInRestoredData);
            assertThat(backups.sql(ROWS)).isEqualTo("1 3");
        }
    }
}
