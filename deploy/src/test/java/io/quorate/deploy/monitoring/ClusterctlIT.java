package io.quorate.deploy.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.check.Check;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SharedCluster;
import io.quorate.deploy.harness.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests on real nodes the clusterctl commands that scripts and monitoring systems use. */
@ExtendWith(SharedCluster.class)
@Tag("monitoring")
class ClusterctlIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    /** The CRITICAL exit code of monitoring plugins. */
    private static final int CRITICAL = 2;

    @Test
    void a_healthy_cluster_passes_every_check_of_its_current_state(Incident incident) {
        LocalCluster cluster = incident.cluster();
        // The disk usage of the test machine must not affect the result.
        String thresholds = "check --warning=disk=0% --critical=disk=0%";
        // Without control groups the check "load" is a warning, which LoadProtectionIT expects.
        String checks = Stream.of(Check.values())
                .filter(check -> check != Check.LOAD || LocalCluster.hasControlGroups())
                .filter(check -> check != Check.LEASE)
                // The shared cluster has no backups, which is a warning that OwnArchiverIT expects.
                .filter(check -> check != Check.BACKUP)
                .map(Check::word)
                .collect(Collectors.joining(" "));
        String[] everything = (thresholds + " " + checks).split(" ");

        Waiting.until(
                "every check is OK",
                Incident.STREAMS,
                () -> cluster.run("clusterctl", everything).exitCode() == 0,
                () -> cluster.run("clusterctl", everything).output() + cluster.describe());

        String table = cluster.run("clusterctl", everything).stdout();
        for (String node : cluster.names()) {
            assertThat(table).containsPattern("(?m)^" + node + " +slots +OK").containsPattern(node + " +disk +OK");
        }
        ProgramRun plugin =
                cluster.run("clusterctl", "check", "--nagios", "--node", incident.primary(), "role", "slots", "guard");
        assertThat(plugin.stdout()).startsWith("QUORATE OK: 3 checks | " + incident.primary() + "_slots=");
        assertThat(plugin.exitCode()).isZero();
    }

    /** The check remembers a slow renewal for a day, and an earlier test may have caused one by killing the Raft leader. */
    @Test
    void the_lease_check_warns_only_if_the_reported_renewal_was_slow(Incident incident) {
        List<ProgramRun> runs = new ArrayList<>();
        incident.cluster().awaitThat("the lease holder reports its renewals", Incident.WRITABLE, () -> {
            runs.add(0, incident.cluster().run("clusterctl", "check", "lease"));
            return runs.get(0).stdout().contains("slowest");
        });
        ProgramRun check = runs.get(0);

        Matcher slowest = Pattern.compile("renewal on \\w+ took ([0-9.]+) (m?s); the lease allows ([0-9.]+) s")
                .matcher(check.stdout());
        assertThat(slowest.find()).as(check.output()).isTrue();
        double took = Double.parseDouble(slowest.group(1)) / (slowest.group(2).equals("ms") ? 1000 : 1);
        double share = took / Double.parseDouble(slowest.group(3));
        // The threshold is 0.75, and the printed times are rounded.
        if (check.exitCode() == 0) {
            assertThat(share).as(check.output()).isLessThan(0.78);
        } else {
            assertThat(share).as(check.output()).isGreaterThan(0.72);
            assertThat(check.stdout()).contains("WARNING", "policy set lease.duration=");
        }
    }

    @Tag("slow")
    @Test
    void a_stopped_standby_is_critical_for_monitoring_until_it_is_back(Incident incident) {
        LocalCluster cluster = incident.cluster();
        String standby = incident.standbys().get(0);
        String[] plugin = {"check", "--nagios", "--node", standby, "role"};
        cluster.crash(standby, "host");

        cluster.awaitThat(
                standby + " is critical",
                Incident.WRITABLE,
                () -> cluster.run("clusterctl", plugin).exitCode() == CRITICAL);
        assertThat(cluster.run("clusterctl", plugin).stdout()).startsWith("QUORATE CRITICAL: " + standby + " role");

        incident.start(standby);
        // On a busy machine another status report may be late.
        cluster.awaitThat(
                standby + " is OK again",
                Incident.WRITABLE,
                () -> cluster.run("clusterctl", plugin).exitCode() == 0);
    }

    @Tag("slow")
    @Test
    void after_a_wait_for_the_next_epoch_the_first_write_succeeds(Incident incident) throws IOException {
        LocalCluster cluster = incident.cluster();
        String uri = cluster.succeed("clusterctl", "uri", "--database=app", "--user=app")
                .stdout()
                .strip();
        cluster.crash(incident.primary(), "host");

        ProgramRun wait = cluster.succeed(
                "clusterctl",
                "wait",
                "--for=epoch=" + (incident.before().epoch() + 1),
                "--timeout=" + Incident.WRITABLE.toSeconds());
        ProgramRun write = psql(cluster, uri, "CREATE TABLE first_write AS SELECT 1; DROP TABLE first_write");

        assertThat(write.exitCode()).as(wait.output() + write.output()).isZero();
        incident.start(incident.primary());
        String reading = cluster.succeed("clusterctl", "uri", "--database=app", "--user=app", "--read-only")
                .stdout()
                .strip();
        assertThat(psql(cluster, reading, "SELECT pg_is_in_recovery()").stdout().strip())
                .isEqualTo("t");
    }

    private static ProgramRun psql(LocalCluster cluster, String uri, String sql) throws IOException {
        String password = Files.readString(cluster.directory.resolve("secrets/application.password"))
                .strip();
        return ProgramRun.of(
                Map.of("PGPASSWORD", password),
                TIMEOUT,
                List.of(LocalCluster.postgresPrograms().resolve("psql").toString(), "-XAtc", sql, uri));
    }
}
