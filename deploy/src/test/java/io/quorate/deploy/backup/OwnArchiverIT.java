package io.quorate.deploy.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that no primary discards WAL after an earlier one has archived with a command that only it has. */
@Tag("backup")
@Tag("slow")
class OwnArchiverIT {
    private static final Duration LIMIT = Duration.ofMinutes(1);

    @Test
    void the_next_primary_retains_its_wal_and_is_critical_until_it_has_a_command() throws IOException {
        try (LocalCluster cluster = LocalCluster.up(3, Map.of("QUORATE_LEASE_DURATION", "20s"))) {
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            assertThat(cluster.run("clusterctl", "check", "backup").stdout()).contains("WARNING", "has no backups");
            Path archive = ServerAccount.newDirectory(cluster.directory);
            String command = "cp %p " + archive + "/%f";
            cluster.queryPrimary("ALTER SYSTEM SET archive_command = '" + command + "'");
            cluster.queryPrimary("SELECT pg_reload_conf()");
            cluster.queryPrimary("CREATE TABLE written (id int)");

            // The shutdown archives the first file.
            cluster.succeed("clusterctl", "switchover", "--yes");

            cluster.awaitThat("the problem", LIMIT, () -> status(cluster).contains("archiver_missing"));
            assertThat(cluster.run("clusterctl", "check", "archive").stdout())
                    .contains("CRITICAL", "archive_command=COMMAND", "archive_mode=off");
            assertThat(cluster.succeed("clusterctl", "events").stdout()).contains("archive.required = on");
            cluster.succeed("clusterctl", "check", "backup");
            String retained = completeSegment(cluster);
            assertThat(cluster.run("clusterctl", "backup", "setup", "--repository=" + archive, "--yes")
                            .stderr())
                    .contains("add --accept-loss");

            cluster.succeed("clusterctl", "settings", "set", "archive_mode=on", "archive_command=" + command);
            completeSegment(cluster);

            for (String name : new String[] {retained, retained.substring(0, 8) + ".history"}) {
                cluster.awaitThat("the archiving of " + name, LIMIT, () -> Files.exists(archive.resolve(name)));
            }
            cluster.awaitThat(
                    "the end of the problem", LIMIT, () -> !status(cluster).contains("archiver_missing"));
        }
    }

    private static String status(LocalCluster cluster) {
        return cluster.run("clusterctl", "-o", "json", "status").stdout();
    }

    private static String completeSegment(LocalCluster cluster) {
        cluster.queryPrimary("INSERT INTO written VALUES (1)");
        return cluster.queryPrimary("SELECT pg_walfile_name(pg_switch_wal())").strip();
    }
}
