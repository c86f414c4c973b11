package io.quorate.deploy.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.consensus.ports.FreePorts;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.FreshHosts;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ManualPage;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the commands of the manual's main task pages, taken from the pages themselves. Only example values such as host
 * names, join tokens and times are replaced. The tests on separate hosts need root.
 */
@Tag("slow")
@Tag("installation")
@Requires(namespaces = true)
class ManualPagesIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Test
    void quick_start() throws IOException {
        // The cluster is created in advance, so that it has free ports and its own directory.
        try (LocalCluster cluster = LocalCluster.create(ClusterShape.ofData(3))) {
            StringBuilder output = new StringBuilder();
            for (String line : new ManualPage("start/quick-start.md").takeRest()) {
                output.append(cluster.succeed("/bin/bash", "-c", "cd '" + LocalCluster.SCRIPTS + "/../..' && " + line)
                        .stdout());
            }

            assertThat(output).contains("written before the failover", "expired", "switchover done");
            assertThat(cluster.directory).doesNotExist();
        }
    }

    @Test
    void settings_and_switchover() throws IOException {
        try (FreshHosts hosts = freshHosts("n1", "n2", "n3")) {
            Operator operator = new Operator(hosts);
            ManualPage settings = new ManualPage("operate/settings.md");
            operator.run(settings.take("Change a parameter"));
            operator.run(settings.take("Change a parameter that needs a restart"));
            assertThat(operator.sql("SHOW work_mem")).isEqualTo("64MB");
            assertThat(operator.sql("SHOW max_connections")).isEqualTo("200");
            operator.run(settings.takeRest());
            assertThat(operator.sql("SHOW max_connections")).isEqualTo("100");

            operator.makePrimary("n1");
            ManualPage switchover = new ManualPage("operate/switchover.md");
            assertThat(operator.run(switchover.take("Perform a switchover"))).contains("n2 is primary");
            operator.run(switchover.take("Automatic failover"));

            operator.run(List.of("clusterctl member set n1 --no-failover", "clusterctl member set n3 --no-failover"));
            hosts.stop("n2");
            hosts.await("there is no primary", TIMEOUT, now -> now.primary().isEmpty());
            assertThat(operator.run(switchover.take("Force a failover"))).contains("failover to n3");
            switchover.assertAllTaken();
        }
    }

    @Test
    void members() throws IOException {
        try (FreshHosts hosts = freshHosts("n1", "n2", "n3", "n4", "n5")) {
            Operator operator = new Operator(hosts);
            ManualPage page = new ManualPage("operate/members.md");
            operator.run(page.take("Add, remove and replace nodes"));
            operator.run(page.take("Add a node"), "n4");
            hosts.awaitHealthy(3, TIMEOUT);
            operator.run(page.take("Remove a node"), "n4");
            operator.run(page.take("Set the failover priority"));

            List<String> rejoin = page.take("Rejoin a node that lost its disks");
            operator.run(rejoin.subList(0, 1), "n3");
            operator.succeed("n3", "rm -r $QUORATE_STATE_DIRECTORY $QUORATE_RAFT_DIRECTORY $QUORATE_POSTGRES_DATA");
            operator.run(rejoin.subList(1, rejoin.size()), "n3");

            List<String> replace = page.take("Replace a host");
            operator.run(replace.subList(0, 1), "n3");
            operator.run(replace.subList(1, replace.size()), "n5");
            page.assertAllTaken();
            assertThat(operator.succeed("n1", "clusterctl member list"))
                    .contains("n1 ", "n2 ", "n5 ")
                    .doesNotContain("n3 ", "n4 ");
        }
    }

    @Test
    void backup_and_point_in_time_recovery() throws IOException {
        Path repository = ServerAccount.newDirectory(Path.of(System.getProperty("java.io.tmpdir", "/tmp")));
        try (FreshHosts hosts = freshHosts("n1", "n2", "n3")) {
            Operator operator = new Operator(hosts);
            operator.run(replace(new ManualPage("backup/backup.md").takeRest(), "/srv/backup", repository.toString()));
            operator.makePrimary("n1");
            operator.sql("CREATE TABLE orders AS SELECT 42 AS id");
            String target = operator.sql("SELECT clock_timestamp()");
            operator.sql("DROP TABLE orders");

            ManualPage restore = new ManualPage("backup/restore.md");
            // This command needs a restore that is still copying the backup.
            assertThat(restore.take("Cancel a restore")).containsExactly("clusterctl restore --cancel");
            operator.run(replace(restore.takeRest(), "2026-12-23 07:33:11+00", target));

            assertThat(operator.sql("SELECT id FROM orders")).isEqualTo("42");
        } finally {
            LocalCluster.remove(repository);
        }
    }

    @Test
    void an_outside_standby_follows_a_switchover_and_can_be_promoted() throws IOException {
        String name = "connect/outside-standby.md";
        ManualPage page = new ManualPage(name);
        Path home = ServerAccount.newDirectory(Path.of(System.getProperty("java.io.tmpdir", "/tmp")));
        Map<String, String> environment = Map.of(
                "PATH",
                LocalCluster.postgresPrograms() + ":" + ProgramRun.DEFAULT_PATH,
                "PGPORT",
                String.valueOf(FreePorts.next()));
        Function<String, ProgramRun> outside = script -> ProgramRun.of(
                environment,
                TIMEOUT,
                ServerAccount.command(List.of("bash", "-ec", "cd /; " + script.replace("/srv", home.toString()))));
        try (LocalCluster cluster = LocalCluster.create(ClusterShape.TWO_AND_A_WITNESS)) {
            cluster.queryPrimary(new ManualPage(name, "sql").takeRest().get(0));
            cluster.succeed(
                    "/bin/bash",
                    "-c",
                    LocalCluster.SCRIPTS + "/"
                            + replace(page.take("Prepare the cluster"), "192.0.2.9", "127.0.0.1")
                                    .get(0));
            String hosts = "127.0.0.1,127.0.0.1 port=" + cluster.postgresPort("n1") + "," + cluster.postgresPort("n2");
            String steps = String.join("\n", replace(page.takeRest(), "db1,db2,db3", hosts)) + " -o '-k /srv'";
            assertThat(outside.apply(steps.replace("pg_basebackup", "pg_basebackup -R"))
                            .stderr()
                            .replace(home.toString(), "/srv"))
                    .contains(new ManualPage(name, "text").takeRest());

            outside.apply(steps).checkedOutput();
            cluster.awaitHealthy(TIMEOUT);
            cluster.succeed("clusterctl", "switchover", "--yes");
            cluster.queryPrimary("CREATE ROLE after_switchover");

            String psql = "psql -Xh /srv postgres -c ";
            cluster.awaitThat(
                    "the standby follows the new primary",
                    TIMEOUT,
                    () -> outside.apply(psql + "'SET ROLE after_switchover'").exitCode() == 0);
            outside.apply("pg_ctl promote -D /srv/standby; " + psql + "'DROP ROLE after_switchover'")
                    .checkedOutput();
        } finally {
            var _ = outside.apply("pg_ctl stop -m immediate -D /srv/standby");
            LocalCluster.remove(home);
        }
    }

    private static List<String> replace(List<String> lines, String example, String value) {
        assertThat(lines).anyMatch(line -> line.contains(example));
        return lines.stream().map(line -> line.replace(example, value)).toList();
    }

    private static FreshHosts freshHosts(String... names) throws IOException {
        return new FreshHosts(List.of(names));
    }

    /** Types a page's commands on a cluster of n1, n2 and n3. The hosts have no systemd, so its effect is imitated. */
    private static final class Operator {
        private static final Pattern HOST = Pattern.compile("\\bdb(\\d)\\b");
        private static final String JOIN = "quorate-agent join ";

        private final FreshHosts hosts;
        private final Deque<String> joinCommands = new ArrayDeque<>();

        Operator(FreshHosts hosts) {
            this.hosts = hosts;
            // The cluster name is also the stanza name, and pgBackRest's locks are machine-wide.
            run(List.of("quorate-agent init demo" + ProcessHandle.current().pid() + " n1=db1 n2=db2 n3=db3"));
            hosts.startService("n1");
            for (String node : List.of("n2", "n3")) {
                run(List.of(JOIN, "systemctl enable --now quorate-agent"), node);
            }
            hosts.awaitHealthy(2, TIMEOUT);
            makePrimary("n1");
        }

        void makePrimary(String node) {
            ClusterStatus status = hosts.awaitHealthy(2, TIMEOUT);
            if (!status.primary().equals(Optional.of(node))) {
                run(List.of("clusterctl switchover --yes --to " + node));
            }
        }

        String run(List<String> lines) {
            return run(lines, "n1");
        }

        /** Runs {@code clusterctl} on n1 and every other command on the given host. Returns all output. */
        String run(List<String> lines, String host) {
            StringBuilder output = new StringBuilder();
            for (String line : lines) {
                switch (line) {
                    case "systemctl enable --now quorate-agent" -> hosts.startService(host);
                    case "systemctl stop quorate-agent", "systemctl disable --now quorate-agent" ->
                        succeed(host, "quorate-agent stop");
                    default -> output.append(succeed(line.startsWith("clusterctl ") ? "n1" : host, concrete(line)));
                }
            }
            return output.toString();
        }

        private String concrete(String line) {
            return line.startsWith(JOIN)
                    ? joinCommands.remove()
                    : HOST.matcher(line).replaceAll(name -> hosts.address("n" + name.group(1)));
        }

        String sql(String statement) {
            return succeed("n1", "psql -X -h $QUORATE_STATE_DIRECTORY/postgres/socket -Atc '" + statement + "'")
                    .strip();
        }

        String succeed(String host, String line) {
            ProgramRun last = hosts.type(host, line);
            assertThat(last.exitCode()).as(line + ": " + last.output()).isZero();
            last.stdout().lines().filter(each -> each.startsWith(JOIN)).forEach(joinCommands::add);
            return last.stdout();
        }
    }
}
