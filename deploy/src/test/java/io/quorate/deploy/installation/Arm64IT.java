package io.quorate.deploy.installation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.UnpackedPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs two data nodes with Debian 13's Java and PostgreSQL for ARM64 under QEMU's user mode. The witness, the guards and the kernel are
 * native, and the agents cannot see the titles of PostgreSQL's processes.
 */
@Tag("slow")
@Tag("emulation")
@Tag("extended")
@Requires(root = true, tools = "qemu-user-static")
class Arm64IT {
    private static final Duration STEP = Duration.ofMinutes(8);
    private static final Map<String, String> LONG_LEASE =
            Map.of("QUORATE_LEASE_DURATION", "40s", "QUORATE_LEASE_RENEWAL_INTERVAL", "3s");

    /** Creates a distribution whose launcher selects the emulated programs for n1 and n2. Without lib, no class archive is recorded. */
    private static final String DISTRIBUTION = """
        arm64=$("$FETCH" arm64)/root/usr/lib
        cd "$DIRECTORY"
        mkdir bin
        ln -s "$NATIVE/libexec" .
        ln -s "$NATIVE/bin/clusterctl" bin
        cat >bin/quorate-agent <<END
        #!/bin/sh
        case \\$* in
            *' '*/n[12]/quorate-agent.yaml*)
                export JAVA_HOME=$arm64/jvm/java-25-openjdk-arm64 QUORATE_POSTGRES_BINARIES=$arm64/postgresql/17/bin
                export QUORATE_POSTGRES_UNRESPONSIVE_TIMEOUT=2min
                ;;
        esac
        exec "$NATIVE/bin/quorate-agent" "\\$@"
        END
        chmod 755 . bin bin/quorate-agent
        """;

    @Test
    void a_cluster_is_created_and_its_primary_is_fenced_replaced_and_rewound() throws IOException, SQLException {
        try (LocalCluster cluster =
                LocalCluster.createWith(distribution(), ClusterShape.TWO_AND_A_WITNESS, LONG_LEASE, STEP)) {
            String former = cluster.awaitHealthy(STEP).primary().orElseThrow();
            String standby = cluster.dataNamesExcept(former).get(0);
            assertEmulated(cluster, former);
            assertEmulated(cluster, standby);
            cluster.queryPrimary("CREATE TABLE written AS SELECT 'before' AS what; GRANT ALL ON written TO app");

            AgentLog log = AgentLog.of(cluster.node(former));
            freezeWithUnsentRow(cluster, former);
            cluster.awaitThat(
                    "the guards fence " + former,
                    STEP,
                    () -> Files.isDirectory(cluster.data(former).resolve("standby.signal")));
            try (ServerProbe promoted = probe(cluster, standby);
                    ServerProbe fenced = probe(cluster, former)) {
                cluster.awaitThat(standby + " is promoted", STEP, promoted::isWritable);
                assertThat(fenced.isWritable()).isFalse();
                promoted.value("INSERT INTO written VALUES ('after') RETURNING what");
            }

            cluster.succeed("thaw", former);
            assertThat(cluster.awaitHealthy(STEP).primary()).isEqualTo(Optional.of(standby));
            assertThat(log.since())
                    .anyMatch(line -> line.contains("\"REWIND"))
                    .noneMatch(line -> line.contains("\"CLONE"));
            try (ServerProbe rewound = probe(cluster, former)) {
                cluster.awaitThat(
                        former + " has exactly the rows of the new primary",
                        STEP,
                        () -> "after,before"
                                .equals(rewound.value("SELECT string_agg(what, ',' ORDER BY what) FROM written")));
            }
        }
    }

    private static Path distribution() throws IOException {
        Path programs = UnpackedPrograms.ofThisRun().programs();
        Path directory = ServerAccount.newDirectory(programs);
        Map<String, String> variables = Map.of(
                "FETCH", LocalCluster.SCRIPTS.resolve("fetch-debian").toString(),
                "NATIVE", programs.toString(),
                "DIRECTORY", directory.toString());
        ProgramRun.of(variables, Duration.ofMinutes(15), List.of("sh", "-ec", DISTRIBUTION))
                .checkedOutput();
        return directory;
    }

    private static void assertEmulated(LocalCluster cluster, String node) throws IOException, SQLException {
        String agent = Files.readString(cluster.node(node).resolve("agent.pid")).strip();
        assertThat(Path.of("/proc", agent, "maps")).content().contains("/lib/aarch64-Linux-clang/jni/libjunixsocket");
        try (ServerProbe probe = probe(cluster, node)) {
            assertThat(probe.value("SELECT version()")).contains(" on aarch64-");
        }
    }

    /** Freezes the primary's agent, and commits a row that the standby does not receive. */
    private static void freezeWithUnsentRow(LocalCluster cluster, String primary) throws SQLException {
        long sender = Long.parseLong(cluster.queryPrimary("SELECT pid FROM pg_stat_replication"));
        try (ServerProbe probe = probe(cluster, primary)) {
            assertThat(probe.value("SELECT set_config('synchronous_commit', 'local', false)"))
                    .isEqualTo("local");
            cluster.succeed("freeze", primary, "agent");
            // Otherwise the standby could reconnect after its timeout and receive the row.
            assertThat(NodeProcesses.signal("STOP", cluster.processes(primary).postmaster()))
                    .isTrue();
            assertThat(NodeProcesses.signal("STOP", sender)).isTrue();
            probe.value("INSERT INTO written VALUES ('unsent') RETURNING what");
        }
    }

    private static ServerProbe probe(LocalCluster cluster, String node) {
        return new ServerProbe(cluster.jdbcUrlOf(node, Duration.ofSeconds(30)));
    }
}
