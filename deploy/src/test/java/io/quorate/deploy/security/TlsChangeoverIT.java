package io.quorate.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.MeasurementTable;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.TlsChangeover;
import io.quorate.deploy.harness.WritableWatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests enabling TLS on a cluster that predates TLS support, while clients write. */
@Tag("slow")
@Tag("security")
class TlsChangeoverIT {
    /** The lease is longer because an agent takes longer to restart on a busy machine. */
    private static final Map<String, String> LEASE = Map.of("QUORATE_LEASE_DURATION", "20s");

    @Test
    void agents_migrate_to_tls_one_by_one_and_no_client_notices() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(3, LEASE)) {
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            removeTls(cluster);
            Incident change = Incident.in(cluster, new MeasurementTable());
            assertThat(askWithoutTls(cluster).exitCode()).isZero();
            try (InsertLoad load = change.load()) {
                change.awaitRows("rows before", load);
                List<String> nodes = new ArrayList<>(change.standbys());
                nodes.add(change.primary());
                new TlsChangeover(cluster).run(nodes);
                change.awaitRows("rows after", load);

                assertThat(load.sessions())
                        .as("sessions of the client: " + load.lastFailure())
                        .isEqualTo(1);
                change.report("agents migrated to TLS", load, Duration.ZERO);
            }
            assertThat(cluster.status().epoch()).isEqualTo(change.before().epoch());
            ProgramRun refused = askWithoutTls(cluster);
            assertThat(refused.exitCode()).isNotZero();
            assertThat(refused.stderr()).contains("accepts only TLS connections", "--access");
        }
    }

    /**
     * Kills the agents of a standby and of the primary in each phase. The third agent is restarted only when the status
     * asks for it.
     */
    @Tag("extended")
    @Test
    void killing_agents_in_any_phase_loses_no_row_and_the_migration_continues() throws IOException, SQLException {
        try (LocalCluster cluster = LocalCluster.up(3, LEASE)) {
            cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
            removeTls(cluster);
            Incident change = Incident.in(cluster, new MeasurementTable());
            try (InsertLoad load = change.load();
                    WritableWatch watch = WritableWatch.on(cluster)) {
                TlsChangeover changeover = new TlsChangeover(cluster);
                String third = change.standbys().get(1);
                Consumer<String> kill = phase -> {
                    change.awaitRows("rows while " + phase, load);
                    changeover.killAgent(change.standbys().get(0));
                    changeover.killAgent(change.primary());
                };

                changeover.createCertificateAuthority();
                cluster.names().forEach(node -> changeover.awaitProblem(node, TlsChangeover.HAS_CA));
                kill.accept("all speak plaintext");
                changeover.awaitProblem(third, TlsChangeover.HAS_CA);
                kill.accept("some accept TLS");
                changeover.awaitProblem(third, TlsChangeover.HAS_CA);
                changeover.restartAgent(third);

                cluster.names().forEach(node -> changeover.awaitProblem(node, TlsChangeover.ALL_ACCEPT_TLS));
                kill.accept("all accept TLS");
                changeover.awaitProblem(third, TlsChangeover.ALL_ACCEPT_TLS);
                kill.accept("some dial TLS");
                changeover.awaitProblem(third, TlsChangeover.ALL_ACCEPT_TLS);
                changeover.restartAgent(third);

                kill.accept("all dial TLS");
                changeover.awaitComplete(cluster.names());
                kill.accept("plaintext is refused");

                watch.assertOneAfterTheOther();
                change.report("agents killed during the migration to TLS", load, Duration.ZERO);
            }
            assertThat(askWithoutTls(cluster).stderr()).contains("accepts only TLS connections");
        }
    }

    /** Removes all TLS state, as if agents without TLS support had created the cluster. */
    private static void removeTls(LocalCluster cluster) throws IOException {
        cluster.succeed("down");
        for (String name : List.of("authority.pem", "authority.key")) {
            Files.delete(cluster.directory.resolve("secrets").resolve(name));
        }
        for (String node : cluster.names()) {
            Path state = cluster.node(node).resolve("state");
            Files.delete(state.resolve("speaks-tls"));
            LocalCluster.remove(state.resolve("tls"));
        }
        cluster.succeed("up");
        cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
    }

    private static ProgramRun askWithoutTls(LocalCluster cluster) {
        return cluster.run("clusterctl", "--access=none", "status");
    }
}
