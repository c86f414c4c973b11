package io.quorate.deploy.adoption;

import static io.quorate.deploy.adoption.DebianWorkload.HOST;
import static io.quorate.deploy.adoption.DebianWorkload.SERVER_LOG;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SystemdHosts;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Adopts a Debian server with its clients, operates the cluster, and detaches the server again. The hosts run systemd,
 * and Quorate is installed from its packages.
 */
@Tag("slow")
@Tag("systemd")
@Requires(namespaces = true)
class AdoptionSystemdIT {
    private static final int RESTARTS = Integer.getInteger("adoption.restarts", 5);
    private static final String HEALTHY = "clusterctl wait --for healthy --timeout 5min";
    private static final String TIMELINE = "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)";

    /** Starts PostgreSQL by hand until the file "stop" exists, and records whether each server is in recovery. */
    private static final String STARTS_BY_HAND = """
            PATH=/usr/lib/postgresql/17/bin:$PATH
            mkdir /tmp/by-hand
            until [ -e /srv/shared/stop ]; do
                echo attempt
                if pg_ctl start -D /var/lib/postgresql/17/main -t 3 -l /tmp/by-hand/log >/dev/null 2>&1 \\
                    -o '-c config_file=/etc/postgresql/17/main/postgresql.conf.quorate -k /tmp/by-hand'; then
                    psql -XAt -h /tmp/by-hand -c "SELECT 'in recovery: ' || pg_is_in_recovery()"
                fi
                sleep 0.05
            done >/srv/shared/starts
            """;

    @Test
    void a_debian_server_works_as_before_under_quorate_and_after_detaching() throws IOException {
        try (SystemdHosts hosts = SystemdHosts.start("pgbouncer", "pgbackrest")) {
            DebianWorkload workload = new DebianWorkload(hosts);
            workload.assertClientsWrite("standalone");
            List<String> before = workload.catalog();

            adopt(hosts);
            hosts.await(HOST, "pg_lsclusters --no-header", String::isEmpty);
            hosts.succeed(
                    HOST,
                    "DPKG_MAINTSCRIPT_PACKAGE=postgresql-17 DEBIAN_FRONTEND=noninteractive /var/lib/dpkg/info/postgresql-17.postrm purge");
            workload.assertClientsWrite("adopted");
            workload.awaitCronJob();
            assertAllNodesAreAlike(hosts, workload);
            assertLogFollowsRotation(hosts, workload);
            setUpBackups(hosts);
            restartInPlace(hosts, workload);

            hosts.succeed(HOST, "clusterctl switchover --to n2 --yes --accept-unlogged-loss; " + HEALTHY);
            workload.assertClientsRead("adopted");
            rebootAndLosePower(hosts, workload);
            if (workload.sql(HOST, "SELECT pg_is_in_recovery()").equals("t")) {
                hosts.succeed(HOST, "clusterctl switchover --to n1 --yes");
            }
            hosts.succeed(HOST, HEALTHY);
            workload.assertClientsWrite("primary again");

            detach(hosts);
            assertThat(workload.catalog()).containsExactlyElementsOf(before);
            workload.assertClientsWrite("detached");

            hosts.succeed(HOST, "apt-mark manual postgresql-17; apt-get purge --yes quorate-agent clusterctl");
            hosts.control("shutdown", HOST);
            hosts.control("boot", HOST);
            workload.awaitCronJob();
            workload.assertClientsWrite("purged");
        }
    }

    private static void adopt(SystemdHosts hosts) {
        List<String> joins = hosts.succeed(
                        HOST,
                        "quorate-agent init demo n1=db1 n2=db2 n3=db3 --data /var/lib/postgresql/17/main --adopt"
                                + " --http 0.0.0.0")
                .lines()
                .filter(line -> line.startsWith("quorate-agent join "))
                .toList();
        ProgramRun check = hosts.run(HOST, "quorate-agent adopt-check");
        assertThat(check.output()).contains("public.sessions", "quorate_agent", "quorate_replication");

        String start = "systemctl enable --now quorate-agent";
        hosts.succeed(HOST, start);
        hosts.succeed("db2", joins.get(0) + "; " + start);
        hosts.succeed("db3", joins.get(1) + "; " + start);
        hosts.succeed(HOST, """
                clusterctl wait --for ready-to-adopt --timeout 5min
                echo disabled > /etc/postgresql/17/main/start.conf
                pg_ctlcluster 17 main stop
                systemctl daemon-reload
                """ + HEALTHY);
    }

    private static void assertAllNodesAreAlike(SystemdHosts hosts, DebianWorkload workload) {
        for (String host : SystemdHosts.NAMES) {
            hosts.succeed("db3", "curl --fail --silent --show-error http://" + host + ":8008/health");
            assertThat(workload.sql(host, "SHOW log_min_duration_statement; SHOW max_connections;"))
                    .isEqualTo("2s\n150");
            hosts.succeed(host, "PGPASSWORD=secret psql -X -U app shop -c 'TABLE notes'");
            hosts.succeed(host, "grep -q 'database system is ready' /var/log/postgresql/*.log");
        }
        ClusterStatus status =
                new ClusterStatus(hosts.run(HOST, "clusterctl -o json status").json());
        assertThat(status.isHealthy(2)).as(status.toString()).isTrue();
        assertThat(status.problems()).isEmpty();
        assertThat(status.json().path("notes")).isEmpty();
    }

    private static void assertLogFollowsRotation(SystemdHosts hosts, DebianWorkload workload) {
        workload.sql(HOST, "DO $$ BEGIN RAISE LOG 'before the rotation'; END $$");
        hosts.succeed(HOST, "logrotate --force /etc/logrotate.d/postgresql-common");
        workload.sql(HOST, "DO $$ BEGIN RAISE LOG 'after the rotation'; END $$");

        assertThat(hosts.succeed(HOST, "cat " + SERVER_LOG + ".1")).contains("before the rotation");
        assertThat(hosts.succeed(HOST, "cat " + SERVER_LOG))
                .contains("after the rotation")
                .doesNotContain("before the rotation", "\0");
    }

    private static void setUpBackups(SystemdHosts hosts) {
        hosts.succeed(HOST, """
                install -d -o postgres -g postgres -m 750 /srv/shared/backup
                clusterctl backup setup --repository /srv/shared/backup
                clusterctl restart --pending --in-place --yes
                """ + HEALTHY + "; clusterctl backup verify");
    }

    private static void restartInPlace(SystemdHosts hosts, DebianWorkload workload) throws IOException {
        workload.sql(HOST, "TRUNCATE sessions; INSERT INTO sessions SELECT generate_series(1, 1000)");
        String state = TIMELINE + ", count(*) FROM sessions";
        String before = workload.sql(HOST, state);
        Files.writeString(hosts.shared("by-hand"), STARTS_BY_HAND);
        hosts.succeed(HOST, "systemd-run --unit=by-hand --uid=postgres sh /srv/shared/by-hand");

        for (int restart = 1; restart <= RESTARTS; restart++) {
            String output = hosts.succeed(HOST, "clusterctl restart n1 --in-place --yes; " + HEALTHY);
            assertThat(workload.sql(HOST, state))
                    .as("after restart %d: %s", restart, output)
                    .isEqualTo(before);
        }

        Files.createFile(hosts.shared("stop"));
        hosts.await(HOST, "systemctl show --value --property=ActiveState by-hand", "inactive"::equals);
        assertThat(Files.readAllLines(hosts.shared("starts")))
                .hasSizeGreaterThan(RESTARTS)
                .doesNotContain("in recovery: false");
        assertThat(hosts.succeed(HOST, "cat /tmp/by-hand/log"))
                .as("the start lock, and not a mistake in the loop, has stopped the starts")
                .contains("quorate-start-lock")
                .doesNotContain("ready to accept connections");
    }

    private static void rebootAndLosePower(SystemdHosts hosts, DebianWorkload workload) {
        String bootId = "cat /proc/sys/kernel/random/boot_id";
        String previous = hosts.succeed("db2", bootId);
        hosts.succeed("db2", "systemd-run --on-active=1 systemctl reboot");
        hosts.await("db2", bootId, now -> !now.equals(previous));
        hosts.succeed(HOST, HEALTHY);

        String primary = "PGPASSWORD=secret psql -XqAt 'host=db1,db2,db3 user=app dbname=shop"
                + " target_session_attrs=read-write' -c ";
        hosts.succeed(HOST, primary + "\"INSERT INTO notes VALUES ('power')\"");
        hosts.control("power-loss", "db1", "db2", "db3");
        hosts.control("boot", "db1", "db2", "db3");
        hosts.succeed(HOST, HEALTHY);

        assertThat(hosts.succeed(HOST, primary + "\"SELECT count(*) FROM notes WHERE note = 'power'\""))
                .isEqualTo("1");
        workload.assertClientsRead("adopted");
    }

    /** Detaches the cluster, and runs the commands that Quorate prints. */
    private static void detach(SystemdHosts hosts) {
        hosts.succeed(HOST, "clusterctl detach --yes");
        String report = hosts.succeed(HOST, "quorate-agent stop 2>&1");
        for (String host : SystemdHosts.NAMES) {
            hosts.succeed(host, "systemctl disable --now quorate-agent");
        }
        List<String> commands = report.lines()
                .dropWhile(line -> !line.startsWith("to start the server"))
                .takeWhile(line -> !line.startsWith("the script runs"))
                .filter(line -> line.startsWith("  "))
                .toList();
        assertThat(report).contains("WAL archiving").doesNotContain("local =", "max_connections");
        assertThat(commands).as(report).isNotEmpty();
        commands.forEach(command -> hosts.succeed(HOST, command));
    }
}
