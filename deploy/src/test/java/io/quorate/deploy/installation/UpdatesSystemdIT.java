package io.quorate.deploy.installation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SystemdHosts;
import io.quorate.deploy.harness.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Maintains all hosts at once, as configuration management does, while one session writes. The session ends at its first error. */
@Tag("slow")
@Tag("systemd")
@Tag("extended")
@Requires(namespaces = true)
class UpdatesSystemdIT {
    private static final String HEALTHY = "clusterctl wait --for healthy --timeout 3min";
    private static final String STATUS = "clusterctl -o json status || true";
    private static final String SQL = "runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1 ";

    /** Builds a later version of the packages, in which every library has another name. */
    private static final String NEXT_BUILD = """
        mkdir next
        for package in *.deb; do
            dpkg-deb --raw-extract "$package" /tmp/package
            sed -i -E 's/(^Version: |[(]= )([0-9.]+)/\\1\\2.1/' /tmp/package/DEBIAN/control
            find /tmp/package -name '*.jar' -type f -exec sh -c 'mv "$0" "${0%.jar}-next.jar"' {} ';'
            find /tmp/package -name '*.jar' -type l -exec sh -c 'to=$(readlink "$0"); ln -sf "${to%.jar}-next.jar" "$0"' {} ';'
            dpkg-deb -Znone --build /tmp/package next
            rm -r /tmp/package
        done
        """;

    /** Replaces files as dpkg does, with a new file under the old name. */
    private static final String UPDATE = """
        for file in /usr/bin/dash /usr/lib/*-linux-*/libc.so.6; do
            cp -p "$file" "$file.new" && mv "$file.new" "$file"
        done
        home=$(realpath "$(dirname "$(realpath /usr/bin/java)")/..")
        cp -a java "$home.new" && rm -r "$home" && mv "$home.new" "$home"
        apt-get install --yes --reinstall postgresql-17 postgresql-client-17 pgbackrest ./next/*.deb
        """;

    /** Leaves the host with a name server on its own loopback address that never responds. */
    private static final String DNS_OUTAGE = """
        systemd-run --collect perl -MIO::Socket::INET -e 'our @socket = IO::Socket::INET->new(LocalAddr => "127.0.0.1:53", Proto => "udp"); sleep'
        echo '127.0.0.1 localhost' >/etc/hosts
        """;

    @Test
    void no_statement_fails_during_updates_agent_restarts_and_a_dns_outage() throws IOException {
        try (SystemdHosts hosts = SystemdHosts.start("pgbackrest")) {
            prepareUpdates(hosts);
            createCluster(hosts);
            startWriter(hosts);
            onAllHosts(hosts, UPDATE);
            assertWriterContinues(hosts);

            hosts.await("db1", STATUS, status -> status.contains("(reinstalled) after a restart"));
            hosts.succeed(primary(hosts), "systemctl stop writer; clusterctl restart --pending --yes; " + HEALTHY);
            hosts.await("db1", STATUS, status -> !status.contains("restart_pending"));
            hosts.succeed("db1", "clusterctl backup now; clusterctl backup verify");
            failOver(hosts);

            startWriter(hosts);
            refuseOperationsWithoutPrograms(hosts);
            reload(hosts);
            onAllHosts(hosts, DNS_OUTAGE + "systemctl restart quorate-agent");
            hosts.awaitHealthy("db1");
            assertWriterContinues(hosts);
            failOver(hosts);
        }
    }

    private static void prepareUpdates(SystemdHosts hosts) {
        ProgramRun link = ProgramRun.of(
                Map.of(),
                Duration.ofMinutes(5),
                List.of(
                        Path.of(System.getProperty("java.home", ""), "bin", "jlink")
                                .toString(),
                        "--add-modules",
                        "java.se,jdk.net,jdk.crypto.ec,jdk.unsupported,jdk.management",
                        "--output",
                        hosts.shared("java").toString()));
        assertThat(link.exitCode()).as(link.output()).isZero();
        hosts.succeed("db1", "java/bin/java -Xshare:dump; " + NEXT_BUILD);
    }

    private static void createCluster(SystemdHosts hosts) {
        List<String> joins = hosts.succeed("db1", "quorate-agent init demo n1=db1 n2=db2 n3=db3")
                .lines()
                .filter(line -> line.startsWith("quorate-agent join "))
                .toList();
        String start = "systemctl enable --now quorate-agent";
        hosts.succeed("db1", start);
        hosts.succeed("db2", joins.get(0) + "; " + start);
        hosts.succeed("db3", joins.get(1) + "; " + start);
        hosts.succeed("db1", HEALTHY + """

        install -d -o postgres -g postgres -m 750 /srv/shared/backup
        clusterctl backup setup --repository /srv/shared/backup
        clusterctl restart --pending --in-place --yes
        """ + HEALTHY);
        hosts.succeed(primary(hosts), SQL + "-c 'CREATE TABLE written (at timestamptz)'");
    }

    private static void startWriter(SystemdHosts hosts) throws IOException {
        Files.writeString(hosts.shared("writer.sql"), "INSERT INTO written VALUES (now()) \\watch 0.1\n");
        hosts.succeed(primary(hosts), "systemd-run --unit=writer --collect " + SQL + "-f /srv/shared/writer.sql");
        assertWriterContinues(hosts);
    }

    private static void assertWriterContinues(SystemdHosts hosts) {
        String primary = primary(hosts);
        long before = rows(hosts, primary);
        hosts.succeed(primary, "systemctl is-active writer");
        hosts.await(primary, SQL + "-c 'SELECT count(*) > " + before + " FROM written'", "t"::equals);
    }

    private static void refuseOperationsWithoutPrograms(SystemdHosts hosts) {
        String primary = primary(hosts);
        hosts.succeed(primary, "chmod -x /usr/lib/postgresql/17/bin/pg_ctl");
        for (String command : List.of("switchover --yes", "restart --role primary --in-place --yes")) {
            ProgramRun run = hosts.run(primary, "clusterctl " + command);
            assertThat(run.exitCode()).as(run.output()).isNotZero();
            assertThat(run.output()).contains("cannot start PostgreSQL's programs", "pg_ctl");
        }
        assertThat(hosts.succeed(primary, STATUS)).contains("programs_unavailable");
        hosts.succeed(primary, "chmod +x /usr/lib/postgresql/17/bin/pg_ctl");
        hosts.await(primary, STATUS, status -> !status.contains("programs_unavailable"));
    }

    private static void reload(SystemdHosts hosts) {
        String standby = primary(hosts).equals("db1") ? "db2" : "db1";
        String check = "curl --silent --output /dev/null --write-out '%{http_code}' http://127.0.0.1:8008/replica";
        hosts.await(standby, check, "200"::equals);
        hosts.succeed(standby, """
        printf '#!/bin/sh\\necho $1 >/srv/shared/role\\n' >hook; chmod +x hook
        printf 'load_balance: false\\nstatus_interval: 400ms\\nhooks: {on_role_change: /srv/shared/hook}\\n' >>/etc/quorate/quorate-agent.yaml
        systemctl reload quorate-agent
        """);
        assertThat(hosts.succeed(standby, check)).isEqualTo("503");
        hosts.await(standby, "cat role", "standby"::equals);
        assertThat(hosts.succeed(standby, "quorate-agent reload"))
                .startsWith("not applied: status_interval")
                .hasLineCount(1);
    }

    /** Kills every process of the primary's node, and starts its agent again when another node has taken over. */
    private static void failOver(SystemdHosts hosts) {
        String old = primary(hosts);
        String other = old.equals("db1") ? "db2" : "db1";
        long before = rows(hosts, old);
        hosts.succeed(old, "chmod -x /usr/lib/quorate/bin/quorate-agent; systemctl kill --signal=KILL quorate-agent");
        Waiting.until(
                "another node takes over",
                Duration.ofMinutes(2),
                () -> SystemdHosts.NAMES.stream().anyMatch(host -> isPrimary(hosts, host)),
                hosts::describe);
        hosts.succeed(old, "chmod +x /usr/lib/quorate/bin/quorate-agent");
        hosts.awaitHealthy(other);
        assertThat(rows(hosts, primary(hosts))).isGreaterThanOrEqualTo(before);
    }

    private static long rows(SystemdHosts hosts, String host) {
        return Long.parseLong(hosts.succeed(host, SQL + "-c 'SELECT count(*) FROM written'"));
    }

    private static boolean isPrimary(SystemdHosts hosts, String host) {
        return hosts.run(host, "curl --fail --silent http://127.0.0.1:8008/primary")
                        .exitCode()
                == 0;
    }

    private static String primary(SystemdHosts hosts) {
        return SystemdHosts.NAMES.stream()
                .filter(host -> isPrimary(hosts, host))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no primary" + hosts.describe()));
    }

    private static void onAllHosts(SystemdHosts hosts, String script) {
        SystemdHosts.NAMES.stream()
                .map(host ->
                        CompletableFuture.runAsync(() -> hosts.succeed(host, script), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }
}
