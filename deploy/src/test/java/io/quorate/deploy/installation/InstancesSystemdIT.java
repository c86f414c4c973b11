package io.quorate.deploy.installation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SystemdHosts;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs three clusters on db1 and db2, with db3 as the witness of all of them. */
@Tag("slow")
@Tag("systemd")
@Tag("extended")
@Requires(namespaces = true)
class InstancesSystemdIT {

    private static final List<String> CLUSTERS = List.of("sales", "stock", "web-shop");
    private static final String START = "systemctl enable --now quorate-agent@";
    private static final String SQL = "runuser -u postgres -- psql -XAtq -p ";

    /** Prints values that change if an agent of the two other clusters restarts. */
    private static final String OTHER_AGENTS =
            "systemctl show -p MainPID,ActiveState quorate-agent@stock quorate-agent@web-shop";

    private static final String OTHER_SERVERS =
            "head -qn1 /var/lib/quorate/instances/{stock,web-shop}/data/postmaster.pid";

    @Test
    void one_host_is_the_witness_of_three_clusters_whose_units_are_independent() throws IOException {
        try (SystemdHosts hosts = SystemdHosts.start()) {
            for (String cluster : CLUSTERS) {
                create(hosts, cluster);
            }
            assertThat(hosts.run("db3", "clusterctl status").stderr()).contains("--instance: sales, stock, web-shop");
            assertThat(hosts.succeed("db3", "cksum /etc/quorate/instances/*/secrets/authority.key | cut -d' ' -f1")
                            .lines())
                    .hasSize(3)
                    .doesNotHaveDuplicates();
            List<String> before = otherProcesses(hosts);

            hosts.succeed("db3", "curl -s http://127.0.0.1:8010/health; systemctl stop quorate-agent@sales");
            assertThat(hosts.run("db3", "curl -s http://127.0.0.1:8010/health").exitCode())
                    .as("connection refused")
                    .isEqualTo(7);
            assertThat(hosts.run("db3", "quorate-agent init --instance fourth fourth n1=db3 --raft-port 7500")
                            .stderr())
                    .contains("db3:7500 is already configured in /etc/quorate/instances/sales/");
            hosts.succeed("db3", healthy("stock") + healthy("web-shop") + START + "sales;" + healthy("sales"));

            // A restart keeps PostgreSQL running. A stop ends it, and the witness gives the other data node a majority.
            String primary = primary(hosts, "sales");
            String server = "head -n1 /var/lib/quorate/instances/sales/data/postmaster.pid";
            String pid = hosts.succeed(primary, server);
            assertThat(hosts.succeed(primary, "systemctl restart quorate-agent@sales;" + healthy("sales") + server))
                    .isEqualTo(pid);
            hosts.succeed(primary, "systemctl stop quorate-agent@sales; test ! -e /proc/" + pid);
            hosts.await(
                    primary.equals("db1") ? "db2" : "db1", SQL + "5440 -c 'CREATE TABLE written ()'", output -> true);

            assertThat(hosts.succeed("db3", "dpkg --no-triggers --install quorate-agent_*.deb"))
                    .contains(
                            "previous version: quorate-agent@sales.service quorate-agent@stock.service quorate-agent@web-shop.service");
            for (String cluster : CLUSTERS.subList(1, 3)) {
                hosts.succeed(
                        primary(hosts, cluster),
                        healthy(cluster) + SQL + port(cluster) + " -c 'CREATE TABLE written ()'");
            }
            assertThat(otherProcesses(hosts)).isEqualTo(before);
            removePackage(hosts);
        }
    }

    private static void create(SystemdHosts hosts, String cluster) {
        String init =
                "quorate-agent init --instance %1$s %1$s n1=db1 n2=db2 n3=db3 --witness n3 --postgres-port 544%2$d --raft-port 750%2$d --api-port 760%2$d --http 127.0.0.1:801%2$d"
                        .formatted(cluster, CLUSTERS.indexOf(cluster));
        List<String> joins = hosts.succeed("db1", init)
                .lines()
                .filter(line -> line.startsWith("quorate-agent join "))
                .toList();
        // Nine agents share the processors of one machine.
        hosts.succeed(
                "db1",
                "echo 'lease: {duration: 30s}' >>/etc/quorate/instances/" + cluster + "/quorate-agent.yaml;" + START
                        + cluster);
        hosts.succeed("db2", "QUORATE_INSTANCE=" + cluster + " " + joins.get(0) + ";" + START + cluster);
        hosts.succeed("db3", joins.get(1) + " --instance " + cluster + ";" + START + cluster);
        hosts.await("db3", healthy(cluster), output -> true);
        assertThat(hosts.succeed("db3", "QUORATE_INSTANCE=" + cluster + " clusterctl -o json status"))
                .containsPattern("\"cluster\": *\"" + cluster + "\"");
    }

    private static void removePackage(SystemdHosts hosts) {
        String purge = "dpkg --no-triggers --purge quorate-agent";
        ProgramRun refused = hosts.run("db3", "systemctl stop quorate-agent@sales;" + purge);
        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(refused.stderr())
                .contains("systemctl stop quorate-agent@stock", "quorate-agent stop --instance web-shop")
                .doesNotContain("@sales");

        hosts.succeed("db3", "systemctl stop 'quorate-agent@*';" + purge);
        assertThat(hosts.succeed("db3", "find /etc/systemd -name 'quorate*'")).isEmpty();
        assertThat(hosts.succeed("db3", "ls /var/lib/quorate/instances").lines())
                .containsExactlyElementsOf(CLUSTERS);
    }

    private static List<String> otherProcesses(SystemdHosts hosts) {
        return SystemdHosts.NAMES.stream()
                .map(host -> hosts.succeed(host, OTHER_AGENTS + (host.equals("db3") ? "" : ";" + OTHER_SERVERS)))
                .toList();
    }

    private static String primary(SystemdHosts hosts, String cluster) {
        return hosts.succeed("db1", SQL + port(cluster) + " -c 'SELECT pg_is_in_recovery()'")
                        .equals("f")
                ? "db1"
                : "db2";
    }

    private static int port(String cluster) {
        return 5440 + CLUSTERS.indexOf(cluster);
    }

    private static String healthy(String cluster) {
        return "clusterctl --instance " + cluster + " wait --for healthy --timeout 2min >&2;";
    }
}
