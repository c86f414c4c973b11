package io.quorate.deploy.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.FaultMeasurement;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerProbe;
import io.quorate.deploy.harness.SharedCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests configuration reloads and rolling restarts of PostgreSQL while an application writes. */
@ExtendWith(SharedCluster.class)
@Tag("maintenance")
@Tag("versions")
class RollingRestartIT {
    private static final String SETTING = "max_files_per_process";

    @Test
    void a_setting_pending_restart_is_in_effect_everywhere_after_a_rolling_restart(Incident incident)
            throws IOException, SQLException {
        LocalCluster cluster = incident.cluster();
        String value = cluster.probe(incident.primary()).value("SHOW " + SETTING);
        String next = Integer.toString(Integer.parseInt(String.valueOf(value)) + 1);
        try (InsertLoad load = incident.load()) {
            for (String node : cluster.names()) {
                Files.writeString(userConfig(cluster, node), SETTING + " = " + next + "\n", StandardOpenOption.APPEND);
                // This line is not valid UTF-8, which must not prevent clients from connecting to the next primary.
                Path lines = userConfig(cluster, node).resolveSibling("pg_hba.user.conf");
                Files.write(lines, "# B\u00fcro\n".getBytes(StandardCharsets.ISO_8859_1), StandardOpenOption.APPEND);
            }
            assertThat(cluster.succeed("clusterctl", "reload").stdout())
                    .contains("pending restart: " + SETTING + " " + value + " -> " + next);

            ProgramRun restart = cluster.succeed("clusterctl", "restart", "--pending", "--yes");

            assertThat(restart.stdout())
                    .startsWith("restart done")
                    .endsWith(String.join(", ", incident.standbys()) + ", " + incident.primary() + "\n");
            System.out.print(restart.output());
            incident.awaitRows("rows on the new primary", load);
            FaultMeasurement figure = incident.report("rolling restart", load, Duration.ZERO);
            assertThat(figure.epoch()).isEqualTo(incident.before().epoch() + 1);
        }
        for (String node : cluster.names()) {
            try (ServerProbe probe = cluster.probe(node)) {
                assertThat(probe.value("SHOW " + SETTING)).as(node).isEqualTo(next);
            }
        }
        assertThat(cluster.succeed("clusterctl", "restart", "--pending", "--yes")
                        .stdout())
                .isEqualTo("no node needs a restart\n");
    }

    @Tag("slow")
    @Test
    void a_standby_that_fails_to_start_stops_the_rolling_restart_and_the_others_keep_running(Incident incident)
            throws IOException, SQLException {
        LocalCluster cluster = incident.cluster();
        List<String> standbys = incident.standbys();
        Path file = userConfig(cluster, standbys.get(0));
        String before = Files.readString(file);
        try (InsertLoad load = incident.load()) {
            Files.writeString(file, before + SETTING + " = none\n");
            ProgramRun restart = cluster.run("clusterctl", "restart", "--yes");
            Files.writeString(file, before);

            assertThat(restart.exitCode()).as(restart.output()).isEqualTo(1);
            assertThat(restart.stdout())
                    .startsWith("restart stopped at " + standbys.get(0))
                    .endsWith("not restarted: " + standbys.get(1) + ", " + incident.primary() + "\n");
            assertThat(restart.output()).contains("PostgreSQL was stopped and could not be started again", SETTING);
            FaultMeasurement figure = incident.report("a restart that stopped", load, Duration.ZERO);
            assertThat(figure.epoch()).isEqualTo(incident.before().epoch());
        }
    }

    @Tag("slow")
    @Test
    void a_primary_that_is_restarted_in_place_stays_the_primary_of_its_epoch(Incident incident) throws SQLException {
        LocalCluster cluster = incident.cluster();
        long postmaster = cluster.processes(incident.primary()).postmaster();
        try (InsertLoad load = incident.load()) {
            long start = System.nanoTime();
            cluster.succeed("clusterctl", "restart", incident.primary(), "--in-place", "--yes");
            System.out.printf("restarted in place: %d ms%n", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));

            incident.awaitRows("rows after the restart", load);
            FaultMeasurement figure = incident.report("primary restarted in place", load, Duration.ZERO);
            assertThat(figure.epoch()).isEqualTo(incident.before().epoch());
        }
        assertThat(cluster.status().primary()).contains(incident.primary());
        assertThat(cluster.processes(incident.primary()).postmaster()).isNotEqualTo(postmaster);
    }

    @Test
    void a_rebuilt_standby_streams_again_and_its_old_data_is_retained(Incident incident)
            throws IOException, SQLException {
        LocalCluster cluster = incident.cluster();
        String standby = incident.standbys().get(0);
        Path data = cluster.data(standby);
        Files.writeString(data.resolve("base/old"), "as it was");
        try (InsertLoad load = incident.load()) {
            ProgramRun reinit = cluster.succeed("clusterctl", "reinit", standby, "--yes");

            System.out.print(reinit.output());
            assertThat(reinit.stdout()).startsWith("reinit of " + standby + " done");
            assertThat(data.resolve("base/old")).doesNotExist();
            FaultMeasurement figure = incident.report("standby rebuilt", load, Duration.ZERO);
            assertThat(figure.epoch()).isEqualTo(incident.before().epoch());
        }
        List<Path> retained;
        try (var siblings = Files.list(cluster.node(standby))) {
            retained = siblings.filter(each -> each.getFileName().toString().startsWith(data.getFileName() + ".moved"))
                    .toList();
        }
        assertThat(retained).anyMatch(each -> Files.exists(each.resolve("base/old")));
        for (Path each : retained) {
            LocalCluster.remove(each);
        }
        ProgramRun refusal = cluster.run("clusterctl", "reinit", incident.primary(), "--dry-run");
        assertThat(refusal.exitCode()).isEqualTo(1);
        assertThat(refusal.output()).contains(incident.primary() + " is the primary");
    }

    private static Path userConfig(LocalCluster cluster, String node) {
        return cluster.node(node).resolve("state/postgresql.user.conf");
    }
}
