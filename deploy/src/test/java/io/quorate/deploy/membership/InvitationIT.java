package io.quorate.deploy.membership;

import static io.quorate.deploy.harness.FreshHosts.joinCommands;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.FreshHosts;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests setting up a cluster on unconfigured hosts with the commands that an operator types or pastes. Needs root, and
 * is skipped if networks cannot be created.
 */
@Tag("membership")
@Tag("slow")
@Requires(namespaces = true)
class InvitationIT {
    private static final Duration CLUSTER_TIMEOUT = Duration.ofSeconds(90);

    @Test
    void five_lines_make_a_cluster_of_three_and_a_fourth_node_that_takes_the_place_of_one() throws IOException {
        try (FreshHosts hosts = new FreshHosts(List.of("n1", "n2", "n3", "n4"))) {
            ProgramRun bootstrapped = hosts.type(
                    "n1",
                    "quorate-agent init demo n1=" + hosts.address("n1") + " n2=" + hosts.address("n2") + " n3="
                            + hosts.address("n3"));
            assertThat(bootstrapped.exitCode()).as(bootstrapped.output()).isZero();
            hosts.startService("n1");
            List<String> lines = joinCommands(bootstrapped);
            assertThat(lines).hasSize(2);
            isRefusedOnAnotherMachine(hosts, lines.get(0));
            hosts.join("n2", lines.get(0));
            hosts.join("n3", lines.get(1));
            hosts.awaitHealthy(2, CLUSTER_TIMEOUT);

            ProgramRun added = hosts.type("n1", "clusterctl member add n4 --host " + hosts.address("n4"));
            assertThat(added.exitCode()).as(added.output()).isZero();
            String line = joinCommands(added).get(0);
            hosts.join("n4", line);
            hosts.awaitHealthy(3, CLUSTER_TIMEOUT);

            assertThat(hosts.typed()).hasSize(5);
            System.out.println(
                    "typed beside the start of the service: " + hosts.typed().size() + " lines");
            ProgramRun again = hosts.runUnrecorded("n4", "QUORATE_CONFIG=$HOME/other.yaml " + line);
            assertThat(again.exitCode()).isEqualTo(5);
            assertThat(again.stderr()).contains("n4 has already joined");
            assertThat(hosts.records())
                    .contains("created a join token for n4", "sent the cluster's secrets to joining node n4")
                    .doesNotContain(secretOf(line))
                    .doesNotContain(lines.stream().map(InvitationIT::secretOf).toList());

            removeMember(hosts, "n2");
        }
    }

    /** Creates the cluster again as in deploy/docs/install/remove.md, with data that was repaired in single-user mode. */
    @Test
    void a_cluster_is_bootstrapped_again_on_data_that_was_changed_while_detached() throws IOException {
        try (FreshHosts hosts = new FreshHosts(List.of("n1", "n2"))) {
            String initCommand = "quorate-agent init demo n1=" + hosts.address("n1") + " n2=" + hosts.address("n2");
            bootstrap(hosts, initCommand);
            for (String host : List.of("n2", "n1")) {
                succeeds(hosts, host, "quorate-agent stop");
            }

            succeeds(hosts, "n1", "quorate-agent detach-data");
            succeeds(
                    hosts,
                    "n1",
                    "echo 'CREATE TABLE repaired ()' | "
                            + LocalCluster.postgresPrograms().resolve("postgres")
                            + " --single -D $QUORATE_POSTGRES_DATA postgres");
            ProgramRun undo = hosts.type("n1", "quorate-agent detach-data --undo");
            assertThat(undo.exitCode()).isEqualTo(4);
            assertThat(undo.stderr()).contains("after it was detached");

            for (String host : List.of("n2", "n1")) {
                succeeds(hosts, host, "mv $QUORATE_STATE_DIRECTORY{,.old} && mv $QUORATE_RAFT_DIRECTORY{,.old}");
            }
            succeeds(hosts, "n2", "mv $QUORATE_POSTGRES_DATA{,.old}");
            succeeds(hosts, "n1", "sed -i 's/^postgres:$/&\\n  adopt: true/' $QUORATE_CONFIG");
            bootstrap(hosts, initCommand);
            String query = "psql -h $QUORATE_STATE_DIRECTORY/postgres/socket -Atc 'SELECT count(*) FROM repaired'";
            hosts.awaitThat(
                    "n2 has what was changed",
                    CLUSTER_TIMEOUT,
                    () -> hosts.runUnrecorded("n2", query).stdout().strip().equals("0"));
        }
    }

    private static void bootstrap(FreshHosts hosts, String line) {
        ProgramRun bootstrapped = hosts.type("n1", line);
        assertThat(bootstrapped.exitCode()).as(bootstrapped.output()).isZero();
        hosts.startService("n1");
        hosts.join("n2", joinCommands(bootstrapped).get(0));
        hosts.awaitHealthy(1, CLUSTER_TIMEOUT);
    }

    private static void succeeds(FreshHosts hosts, String host, String line) {
        ProgramRun run = hosts.type(host, line);
        assertThat(run.exitCode()).as(run.output()).isZero();
    }

    /** Runs the join command for n2 on n4 and asserts that it is refused. */
    private static void isRefusedOnAnotherMachine(FreshHosts hosts, String line) {
        ProgramRun misplaced = hosts.runUnrecorded("n4", line);
        assertThat(misplaced.exitCode()).isEqualTo(4);
        assertThat(misplaced.stderr())
                .contains(
                        hosts.address("n2") + " is not an address of this machine",
                        "failed the checks above for node n2",
                        "Nothing was changed");
        assertThat(hosts.isFresh("n4")).isTrue();
    }

    private static void removeMember(FreshHosts hosts, String host) {
        hosts.stop(host);
        hosts.awaitThat(
                host + " is removed",
                CLUSTER_TIMEOUT,
                () -> hosts.runUnrecorded("n1", "clusterctl member remove " + host)
                                .exitCode()
                        == 0);
        hosts.awaitHealthy(2, CLUSTER_TIMEOUT);
    }

    private static String secretOf(String line) {
        return line.substring(line.lastIndexOf('.') + 1);
    }
}
