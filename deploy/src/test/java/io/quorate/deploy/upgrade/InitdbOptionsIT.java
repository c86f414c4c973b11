package io.quorate.deploy.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.FreshHosts;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the initdb options of {@code init} survive every operation that creates or rewrites a data directory. */
@Tag("slow")
@Tag("upgrade")
class InitdbOptionsIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String STANZA = "initdb-" + ProcessHandle.current().pid();
    private static final List<String> NODES = List.of("n1", "n2");

    /** These segments need more than the default min_wal_size, and do not fit into the agent's heap. */
    private static final String OPTIONS =
            " --locale C --encoding LATIN1 --wal-segment-size 128MB --wal-directory $HOME/wal";

    @TempDir
    Path programs;

    @Test
    @Requires(namespaces = true)
    void wrong_values_are_refused_before_anything_is_written() throws IOException {
        try (FreshHosts hosts = new FreshHosts(List.of("n1", "n2", "n3"))) {
            Map.of(
                            "--locale xx_XX.UTF-8",
                            "invalid locale name \"xx_XX.UTF-8\"",
                            "--encoding LATIN1",
                            "encoding mismatch",
                            "--locale C --encoding SJIS",
                            "not a valid server encoding",
                            "--wal-segment-size 48MB",
                            "\"48MB\": expected a power of two",
                            "--wal-directory $HOME/missing",
                            "Mount its volume",
                            "--wal-directory $QUORATE_POSTGRES_DATA/wal",
                            "inside postgres.data",
                            "--locale C --adopt",
                            "the existing data determines them")
                    .forEach((options, message) -> {
                        ProgramRun run = hosts.type("n1", init(hosts) + " " + options);
                        assertThat(run.exitCode()).as(options).isNotZero();
                        assertThat(run.stderr()).contains(message);
                        assertThat(hosts.isFresh("n1")).isTrue();
                    });
        }
    }

    @Tag("extended")
    @Test
    @Requires(namespaces = true)
    void clones_rewinds_restores_and_upgrades_keep_the_options() throws IOException {
        Files.setPosixFilePermissions(programs, PosixFilePermissions.fromString("rwxr-xr-x"));
        UpgradeServerIT.link(UpgradeServerIT.fetch("15"), programs.resolve("15/bin"));
        UpgradeServerIT.link(UpgradeServerIT.fetch("18"), programs.resolve("18/bin"));
        try (FreshHosts hosts = new FreshHosts(List.of("n1", "n2", "n3"))) {
            run(hosts, "n1", "mkdir -p $HOME/wal/lost+found $HOME/backups");
            String printed = run(hosts, "n1", init(hosts) + OPTIONS);
            run(hosts, "n1", "sed -i 's#^postgres:$#&\\n  binaries: " + programs + "/15/bin#' $QUORATE_CONFIG");
            hosts.startService("n1");
            hosts.useAsWitness("n3");
            for (String node : List.of("n2", "n3")) {
                run(
                        hosts,
                        node,
                        printed.lines()
                                .filter(line -> line.matches("quorate-agent join .* " + node + "[.].*"))
                                .findFirst()
                                .orElseThrow());
                hosts.startService(node);
            }
            String former = assertKept(hosts);

            rewind(hosts, former);

            clusterctl(hosts, "backup setup --repository $HOME/backups --stanza " + STANZA);
            clusterctl(hosts, "restart --pending --let-writes-wait --yes");
            String primary = assertKept(hosts);
            clusterctl(hosts, "backup now");
            clusterctl(hosts, "reinit " + other(primary) + " --from backup --last-copy --yes");
            assertKept(hosts);

            query(hosts, primary, "SELECT pg_create_restore_point('point'), pg_switch_wal()");
            restoreOnNewHost(hosts);
            clusterctl(hosts, "restore --to name:point --yes");
            assertKept(hosts);

            // The installed pgBackRest may be too old for the new version.
            clusterctl(hosts, "backup setup --off --yes");
            clusterctl(hosts, "settings set archive_command=/bin/true");
            clusterctl(hosts, "upgrade-server --to 18 --link --keep-standbys --yes");
            assertThat(query(hosts, assertKept(hosts), "SHOW server_version")).startsWith("18");
        }
    }

    private static void rewind(FreshHosts hosts, String primary) throws IOException {
        Path wal = hosts.data(primary).resolve("pg_wal").toRealPath();
        hosts.partition(primary);
        query(hosts, primary, "SET synchronous_commit = local; CREATE TABLE discarded ()");
        hosts.awaitThat(
                "the standby is promoted",
                TIMEOUT,
                () -> query(hosts, other(primary), "SELECT pg_is_in_recovery()").equals("f"));
        hosts.heal();
        assertThat(assertKept(hosts)).isNotEqualTo(primary);
        assertThat(query(hosts, primary, "SELECT to_regclass('discarded')")).isEmpty();
        assertThat(hosts.data(primary).resolve("pg_wal").toRealPath())
                .as("not cloned")
                .isEqualTo(wal);
    }

    private static void restoreOnNewHost(FreshHosts hosts) {
        run(
                hosts,
                "n1",
                "QUORATE_POSTGRES_DATA=$HOME/n4/data QUORATE_STATE_DIRECTORY=$HOME/n4/state QUORATE_RAFT_DIRECTORY=$HOME/n4/raft"
                        + " quorate-agent restore --drill --repository $HOME/backups --stanza " + STANZA);
        assertThat(hosts.data("n4").resolve("pg_wal")).isSymbolicLink().isDirectoryContaining("regex:.*/[0-9A-F]{24}");
    }

    private static String other(String node) {
        return node.equals("n1") ? "n2" : "n1";
    }

    /** Checks both nodes once they are healthy, and returns the primary. */
    private static String assertKept(FreshHosts hosts) throws IOException {
        hosts.awaitHealthy(1, TIMEOUT);
        for (String node : NODES) {
            assertThat(
                            query(
                                    hosts,
                                    node,
                                    "SELECT DISTINCT datcollate, pg_encoding_to_char(encoding), current_setting('wal_segment_size') FROM pg_database"))
                    .isEqualTo("C|LATIN1|128MB");
            assertThat(Files.readSymbolicLink(hosts.data(node).resolve("pg_wal")))
                    .hasParent(hosts.log(node).resolveSibling("wal"));
        }
        return query(hosts, "n1", "SELECT pg_is_in_recovery()").equals("f") ? "n1" : "n2";
    }

    private static String init(FreshHosts hosts) {
        return "quorate-agent init demo n1=" + hosts.address("n1") + " n2=" + hosts.address("n2") + " n3="
                + hosts.address("n3") + " --witness n3";
    }

    private static void clusterctl(FreshHosts hosts, String arguments) {
        run(hosts, "n1", "clusterctl --timeout 55s " + arguments);
    }

    private static String query(FreshHosts hosts, String host, String sql) {
        return run(hosts, host, "psql -h $QUORATE_STATE_DIRECTORY/postgres/socket -Atc \"" + sql + "\"");
    }

    private static String run(FreshHosts hosts, String host, String line) {
        ProgramRun run = hosts.type(host, line);
        assertThat(run.exitCode())
                .as(() -> line + "\n" + run.output() + hosts.records())
                .isZero();
        return run.stdout().strip();
    }
}
