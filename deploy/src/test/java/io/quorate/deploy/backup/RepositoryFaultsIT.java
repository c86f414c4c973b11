package io.quorate.deploy.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the alarms of a real cluster whose backup repository is unmounted, differs between nodes, or receives a damaged
 * backup.
 */
@Tag("slow")
@Tag("backup")
class RepositoryFaultsIT {
    private static final Duration LONG = Duration.ofMinutes(2);
    private static final int CRITICAL = 2;

    /** The stanza name is unique, because pgBackRest locks each stanza machine-wide. */
    private final String stanza = "faults-" + ProcessHandle.current().pid();

    private LocalCluster cluster;
    private Path folder;

    @BeforeEach
    void start() throws IOException {
        folder = ServerAccount.newDirectory(Path.of(System.getProperty("java.io.tmpdir", "/tmp")));
        cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE);
        cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
    }

    @AfterEach
    void stop() throws IOException {
        try {
            cluster.close();
        } finally {
            LocalCluster.remove(folder);
        }
    }

    private void turnOn(String location) {
        cluster.succeed("clusterctl", "backup", "setup", "--stanza=" + stanza, location);
        cluster.succeed("clusterctl", "backup", "verify");
        awaitCheck(0);
    }

    private String sql(String query) {
        return cluster.succeed("psql", "PRIMARY", "-AtXqc", query).stdout().strip();
    }

    private String primary() {
        return cluster.status().primary().orElseThrow();
    }

    private void awaitProblem(String text) {
        cluster.awaitThat(
                "a problem contains \"" + text + "\"",
                LONG,
                () -> cluster.status().problems().stream().anyMatch(problem -> problem.contains(text)));
    }

    private void awaitCheck(int exitCode) {
        cluster.awaitThat(
                "check backup exits with " + exitCode,
                LONG,
                () -> cluster.run("clusterctl", "check", "--nagios", "backup").exitCode() == exitCode);
    }

    @Test
    void the_primary_keeps_the_backup_that_a_standby_has_verified_and_raises_an_alarm() throws IOException {
        turnOn("--repository=" + ServerAccount.newDirectory(folder));
        cluster.succeed("clusterctl", "settings", "set", "backup.keep=1", "--yes");
        String verified = labels().getFirst();

        cluster.succeed("clusterctl", "backup", "now", "--type=full");
        cluster.succeed("clusterctl", "backup", "now", "--type=full");

        assertThat(labels()).hasSize(2).startsWith(verified);
        awaitProblem("the last verified backup is kept beyond the retention: " + verified);
        cluster.succeed("clusterctl", "backup", "verify");
        awaitCheck(0);
        cluster.succeed("clusterctl", "backup", "now");
        assertThat(labels()).hasSize(2).doesNotContain(verified);
    }

    private List<String> labels() {
        return cluster.succeed("clusterctl", "backup", "list", "--output=json")
                .json()
                .findValuesAsText("label");
    }

    @Test
    void an_unmounted_repository_gets_no_stanza_and_a_damaged_backup_is_an_alarm() throws IOException {
        Path mountPoint = ServerAccount.newDirectory(folder);
        turnOn("--repository=" + mountPoint);
        // An archive-push that has already read the stanza would write into the mount point.
        cluster.awaitThat(
                "the archiver has no file left",
                LONG,
                () -> sql("SELECT name FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'")
                        .isEmpty());
        Path share = Files.move(mountPoint, folder.resolve("share"));
        Files.move(ServerAccount.newDirectory(folder), mountPoint);

        cluster.succeed("clusterctl", "switchover", "--yes");
        sql(
                "CREATE TABLE during (id int PRIMARY KEY); INSERT INTO during SELECT generate_series(1, 5000); SELECT pg_switch_wal()");
        awaitProblem("does not exist in " + mountPoint);
        awaitCheck(CRITICAL);
        assertThat(cluster.succeed("clusterctl", "backup", "setup", "--full=0 2 * * 0")
                        .stderr())
                .contains("--create-stanza");
        assertThat(cluster.run("clusterctl", "backup", "now").exitCode()).isNotZero();
        assertThat(cluster.run("clusterctl", "backup", "verify").exitCode()).isNotZero();
        assertThat(cluster.status().problems()).noneMatch(problem -> problem.contains("failed verification"));
        assertThat(mountPoint).isEmptyDirectory();

        Files.delete(mountPoint);
        Files.move(share, mountPoint);
        sql("INSERT INTO during VALUES (0); SELECT pg_switch_wal()");
        cluster.succeed("clusterctl", "backup", "verify");
        awaitCheck(0);

        sql("CHECKPOINT");
        String index = sql("SELECT pg_relation_filepath('during_pkey')");
        try (RandomAccessFile file =
                new RandomAccessFile(cluster.data(primary()).resolve(index).toFile(), "rw")) {
            file.seek(2 * 8192 + 4000);
            file.write("XXXXXXXXXXXXXXXX".getBytes(StandardCharsets.US_ASCII));
        }
        ProgramRun damaged = cluster.run("clusterctl", "backup", "now", "--type=full");
        assertThat(damaged.exitCode()).isNotZero();
        assertThat(damaged.stderr()).contains(index);
        awaitProblem("invalid page checksums in " + index);
        assertThat(cluster.run("clusterctl", "backup", "verify").stderr()).contains(index);
        String verifier =
                cluster.dataNamesExcept(primary()).stream().sorted().findFirst().orElseThrow();
        awaitProblem("the newest backup failed verification");
        cluster.stop(verifier);
        awaitProblem("has not reported its status for");
        awaitProblem("the newest backup failed verification");

        Files.move(mountPoint, folder.resolve("lost"));
        Files.move(ServerAccount.newDirectory(folder), mountPoint);
        sql("REINDEX INDEX during_pkey; CHECKPOINT");
        cluster.start(verifier);
        assertThat(cluster.succeed("clusterctl", "backup", "setup", "--create-stanza")
                        .stderr())
                .contains("created stanza");
        sql("INSERT INTO during VALUES (-1); SELECT pg_switch_wal()");
        cluster.succeed("clusterctl", "backup", "now");
        awaitCheck(0);
    }

    /**
     * A stub of ssh gives one node a stale copy of the repository host's directory. The stub identifies the node by its
     * agent process.
     */
    @Tag("extended")
    @Test
    void a_standby_that_sees_a_stale_copy_of_the_repository_is_an_alarm() throws IOException, InterruptedException {
        Path repository = ServerAccount.newDirectory(folder);
        Path stale = ServerAccount.newDirectory(folder);
        Path marker = folder.resolve("stale-node");
        Path slow = Files.createFile(folder.resolve("slow"));
        Path ssh = Files.writeString(folder.resolve("ssh"), """
                #!/bin/sh
                [ ! -e %3$s ] || sleep 11
                for command; do :; done
                process=$$
                while [ -e %1$s ] && [ "$process" -gt 1 ]; do
                    grep -qaFf %1$s "/proc/$process/cmdline" && exec /bin/sh -c "$command --repo1-path=%2$s"
                    process=$(sed -n 's/^PPid:\\s*//p' "/proc/$process/status")
                done
                exec /bin/sh -c "$command"
                """.formatted(marker, stale, slow));
        Files.setPosixFilePermissions(ssh, PosixFilePermissions.fromString("rwxr-xr-x"));
        StringBuilder host = new StringBuilder("[global]\nlog-level-file=off\nlock-path="
                + ServerAccount.newDirectory(folder) + "\nrepo1-path=" + repository + "\n[" + stanza + "]\n");
        int number = 1;
        for (String node : cluster.names()) {
            host.append("pg%1$d-path=%2$s\npg%1$d-port=%3$d\npg%1$d-socket-path=%4$s\n"
                    .formatted(
                            number++,
                            cluster.data(node),
                            cluster.postgresPort(node),
                            cluster.node(node).resolve("state/postgres/socket")));
        }
        Path hostConfig = Files.writeString(folder.resolve("host.conf"), host);
        Path config = Files.writeString(
                folder.resolve("node.conf"),
                "[global]\nlog-level-file=off\ncmd-ssh=" + ssh + "\nrepo1-host=localhost\nrepo1-host-config="
                        + hostConfig + "\n");
        // The test of a slow repository takes longer than any other change of the settings may.
        assertThat(cluster.succeed(
                                "clusterctl", "backup", "setup", "--stanza=" + stanza, "--pgbackrest-config=" + config)
                        .stderr())
                .doesNotContain("could not");
        Files.delete(slow);
        turnOn("--pgbackrest-config=" + config);

        assertThat(new ProcessBuilder("cp", "-a", repository + "/.", stale.toString())
                        .start()
                        .waitFor())
                .isZero();
        String standby = cluster.dataNamesExcept(primary()).get(1);
        Files.writeString(marker, cluster.node(standby) + "/\n");
        cluster.succeed("clusterctl", "backup", "now");

        awaitProblem("does not see the primary's backup repository");
        Files.delete(marker);
        awaitCheck(0);
    }
}
