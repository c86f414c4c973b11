package io.quorate.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.FreshHosts;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.ProgramRun;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests IPv6-only hosts and the procedures of deploy/docs/operate/addresses.md. Needs root for the hosts' networks. */
@Tag("slow")
@Timeout(900)
@Tag("membership")
@Tag("extended")
@Requires(namespaces = true)
class AddressesIT {
    private static final Duration WAIT = Duration.ofMinutes(3);
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final String SECRETS = "$(dirname $QUORATE_CONFIG)/secrets";

    @Test
    void an_ipv6_only_cluster_serves_clients_fails_over_rewinds_and_moves_a_node() throws Exception {
        try (FreshHosts hosts = new FreshHosts(NODES, true)) {
            String old = create(hosts, "--http :: --https");
            String uri = run(hosts, "n2", "clusterctl --timeout 40s uri --database app --user app");
            assertThat(run(
                            hosts,
                            "n2",
                            "PGPASSWORD=$(cat " + SECRETS
                                    + "/application.password) PGSSLMODE=verify-full PGSSLROOTCERT=" + SECRETS
                                    + "/authority.pem psql -XAt '" + uri + "' -c 'SELECT inet_server_addr()'"))
                    .isEqualTo(hosts.address(old));
            assertThat(run(
                            hosts,
                            "n2",
                            "curl -gfsS --cacert " + SECRETS + "/authority.pem 'https://" + hosts.address(old, 8008)
                                    + "/cluster'"))
                    .contains("https://" + hosts.address("n3", 8008));

            InsertLoad load = InsertLoad.start(url(hosts));
            try (load) {
                awaitWrites(hosts, load);
                // WAL that no standby has received makes the rewind necessary.
                hosts.partition(old);
                sql(hosts, old, "SET synchronous_commit = local; CREATE TABLE diverged ()");
                hosts.stop(old);

                hosts.await(
                        "another node is the primary",
                        WAIT,
                        now -> now.primary().filter(node -> !node.equals(old)).isPresent());
                awaitWrites(hosts, load);
                hosts.heal();
                hosts.startService(old);
                String primary = healthyPrimary(hosts, 2);
                assertThat(hosts.log(old)).content().contains("action=\"REWIND\"");

                assertThat(hosts.type(
                                        primary,
                                        "clusterctl --timeout 40s member move " + old + " --postgres '"
                                                + hosts.address(old, 5433) + "'")
                                .stderr())
                        .contains("is still reachable");
                moveStandby(hosts, old, primary);
            }
            assertNothingIsLost(hosts, load, 2);
        }
    }

    private static void moveStandby(FreshHosts hosts, String node, String primary) {
        String data = dataIdentity(hosts, node);
        run(hosts, node, "quorate-agent stop");
        String slots =
                "SELECT slot_name, restart_lsn FROM pg_replication_slots WHERE NOT active AND right(slot_name, 2) = '"
                        + node + "'";
        String held = sql(hosts, primary, slots);
        assertThat(held).startsWith("quorate_" + node);
        String join = move(hosts, node, primary);
        hosts.awaitThat(
                "the new slot holds the same WAL",
                WAIT,
                () -> sql(hosts, primary, slots).equals(held.replace("quorate_", "quorate_1_")));
        run(hosts, node, join);
        hosts.startService(node);

        assertThat(healthyPrimary(hosts, 2)).isEqualTo(primary);
        hosts.awaitThat(
                "commits wait for the new name",
                WAIT,
                () -> sql(hosts, primary, "SHOW synchronous_standby_names").contains(node + "_m1_e"));
        assertThat(dataIdentity(hosts, node)).isEqualTo(data);
        assertThat(hosts.records()).contains("moved member " + node);
        assertThat(hosts.log(primary)).content().doesNotContain("but the active value is");
    }

    @Test
    void a_witness_moves_and_then_all_nodes_are_renumbered_after_a_crash() throws Exception {
        try (FreshHosts hosts = new FreshHosts(NODES)) {
            hosts.useAsWitness("n3");
            String primary = create(hosts, "--witness n3");
            List<String> data = List.of(dataIdentity(hosts, "n1"), dataIdentity(hosts, "n2"));
            InsertLoad load = InsertLoad.start(url(hosts));
            try (load) {
                run(hosts, "n3", "quorate-agent stop");
                String join = move(hosts, "n3", primary);
                String runOldCopy =
                        "QUORATE_LISTEN_RAFT=0.0.0.0:7400 QUORATE_LISTEN_API=0.0.0.0:7401 quorate-agent run";
                ProgramRun oldCopy = hosts.type("n3", runOldCopy);
                if (oldCopy.exitCode() == 6) {
                    // No peer has reported the move in time, so the service manager would start the agent again.
                    oldCopy = hosts.type("n3", runOldCopy);
                }
                assertThat(oldCopy.output()).contains("exit code 5", "node n3 has moved to");
                run(hosts, "n3", join);
                hosts.startService("n3");
                healthyPrimary(hosts, 1);
                hosts.awaitThat(
                        "the witness votes",
                        WAIT,
                        () -> hosts.type(primary, "clusterctl --timeout 40s member invite n3")
                                .stderr()
                                .contains("has already joined"));

                // Only the primary has the last acknowledged writes, and its lease depends on the moved witness.
                hosts.stop(primary.equals("n1") ? "n2" : "n1");
                awaitWrites(hosts, load);
                NODES.forEach(hosts::stop);
            }
            renumberAll(hosts);
            assertNothingIsLost(hosts, load, 1);
            assertThat(List.of(dataIdentity(hosts, "n1"), dataIdentity(hosts, "n2")))
                    .isEqualTo(data);
        }
    }

    private static void renumberAll(FreshHosts hosts) {
        NODES.forEach(hosts::renumber);
        // The first order has a mistake, which the second one corrects.
        applyOrder(hosts, "n1=" + hosts.address("n2") + ",n2=" + hosts.address("n1"));
        applyOrder(hosts, namedHosts(hosts, ","));
        NODES.forEach(hosts::startService);
    }

    private static void applyOrder(FreshHosts hosts, String moves) {
        String command = "quorate-agent recover-quorum --move " + moves;
        TreeMap<Long, String> logs = new TreeMap<>();
        for (String node : NODES) {
            Matcher log = Pattern.compile("term (\\d+), index (\\d+)").matcher(run(hosts, node, command));
            assertThat(log.find()).isTrue();
            logs.put((Long.parseLong(log.group(1)) << 32) + Long.parseLong(log.group(2)), node);
        }
        String newest = logs.lastEntry().getValue();
        assertThat(run(hosts, newest, command + " --confirm demo")).contains("No node is treated as lost");
        for (String node : NODES) {
            run(
                    hosts,
                    node,
                    "quorate-agent recover-quorum --order $HOME/" + newest + "/state/recovery-order --confirm demo");
        }
    }

    /** Gives the stopped node's host another address, records that, and returns the join command. */
    private static String move(FreshHosts hosts, String node, String operator) {
        hosts.renumber(node);
        hosts.await(
                "the cluster does without " + node,
                WAIT,
                now -> now.isQuorum()
                        && now.state(node).equals("unreachable")
                        && now.established().filter(all -> !all.contains(node)).isPresent());
        String command = "clusterctl --timeout 40s member move " + node + " --host " + hosts.address(node);
        assertThat(run(hosts, operator, command + " --dry-run")).contains("nothing was changed");
        String join = run(hosts, operator, command);
        assertThat(hosts.type(operator, command + " --output json")
                        .json()
                        .path("raft_incarnation")
                        .asInt())
                .as("a repeated command changes nothing")
                .isEqualTo(2);
        return join;
    }

    private static String create(FreshHosts hosts, String options) {
        List<String> joins = run(hosts, "n1", "quorate-agent init demo " + namedHosts(hosts, " ") + " " + options)
                .lines()
                .filter(line -> line.startsWith("quorate-agent join"))
                .toList();
        run(hosts, "n1", "echo 'lease: {duration: 20s}' >>$QUORATE_CONFIG");
        hosts.startService("n1");
        for (int i = 1; i < NODES.size(); i++) {
            run(hosts, NODES.get(i), joins.get(i - 1));
            hosts.startService(NODES.get(i));
        }
        return healthyPrimary(hosts, options.contains("--witness") ? 1 : 2);
    }

    private static String namedHosts(FreshHosts hosts, String separator) {
        return NODES.stream().map(node -> node + "=" + hosts.address(node)).collect(Collectors.joining(separator));
    }

    private static String healthyPrimary(FreshHosts hosts, int standbys) {
        return hosts.awaitHealthy(standbys, WAIT).primary().orElseThrow();
    }

    private static void awaitWrites(FreshHosts hosts, InsertLoad load) {
        int before = load.count();
        hosts.awaitThat("writes are acknowledged", WAIT, () -> load.count() > before + 20);
    }

    private static void assertNothingIsLost(FreshHosts hosts, InsertLoad load, int standbys) {
        Set<Long> lost = new TreeSet<>(load.acknowledgements().ids());
        sql(hosts, healthyPrimary(hosts, standbys), "SELECT id FROM " + load.table())
                .lines()
                .map(Long::valueOf)
                .forEach(lost::remove);
        assertThat(lost).as("lost writes").isEmpty();
    }

    private static String url(FreshHosts hosts) {
        return run(hosts, "n1", "clusterctl --timeout 40s uri --jdbc --database app --user app")
                + "&socketTimeout=20&password="
                + URLEncoder.encode(
                        run(hosts, "n1", "cat " + SECRETS + "/application.password"), StandardCharsets.UTF_8);
    }

    /** Returns a value that a clone would change. */
    private static String dataIdentity(FreshHosts hosts, String node) {
        return run(hosts, node, "stat -c '%i %z' $QUORATE_POSTGRES_DATA/PG_VERSION");
    }

    private static String sql(FreshHosts hosts, String node, String query) {
        return run(
                hosts,
                node,
                "psql -XAt -h $QUORATE_STATE_DIRECTORY/postgres/socket -p 5432 -U postgres -d app -c \"" + query
                        + "\"");
    }

    /** Runs a command in a shell that, like zsh, rejects the unquoted brackets of an IPv6 address. */
    private static String run(FreshHosts hosts, String node, String line) {
        ProgramRun run = hosts.type(node, "shopt -s failglob\n" + line);
        assertThat(run.exitCode()).as(line + ": " + run.output()).isZero();
        return run.stdout().strip();
    }
}
