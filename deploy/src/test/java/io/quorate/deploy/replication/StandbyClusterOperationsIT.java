package io.quorate.deploy.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import io.quorate.deploy.harness.FreshHosts;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the everyday commands on a standby cluster. Needs root. */
@Tag("slow")
@Tag("sites")
@Requires(namespaces = true)
class StandbyClusterOperationsIT {
    private static final String HEALTHY = "wait --for healthy --timeout 2min";

    private final FreshHosts hosts = new FreshHosts(List.of("n1", "n2", "n3", "n4", "n5"));
    private final HostedCluster source = new HostedCluster(hosts, "west", List.of("n1"));
    private final HostedCluster standby = new HostedCluster(hosts, "east", List.of("n2", "n3", "n4"));

    StandbyClusterOperationsIT() throws IOException {}

    @AfterEach
    void removeHosts() throws IOException {
        hosts.close();
    }

    @Test
    void commands_work_without_a_primary_or_are_refused() throws IOException {
        source.create("");
        source.awaitPrimary();
        Path repository = source.state("n1").resolveSibling("repository");
        hosts.type("n1", "mkdir " + repository).checkedOutput();
        String setup = "backup setup --repository=" + repository;
        succeed(source, setup, "restart --pending --in-place --yes", "backup now");
        standby.create("--source 'host=" + source.addresses() + " password=" + source.password("replication") + "'");
        succeed(standby, HEALTHY, "status", "history", "lease", "explain", "explain why-not n2");
        assertThat(standby.succeed("-o json events"))
                .contains("this standby cluster follows its source")
                .doesNotContain("another node holds the lease");

        for (String command : List.of(
                "switchover --yes",
                "failover --to n2 --yes",
                "restore --dry-run",
                "upgrade-server --back --dry-run",
                "detach --dry-run",
                "backup now")) {
            assertRefused(command, "clusterctl standby-cluster promote");
        }
        assertRefused(setup + " --stanza west --take-over", "may belong to the source");
        succeed(standby, setup, "policy set lease.duration=10s", "settings set shared_buffers=24MB", "reload");
        assertThat(standby.succeed("restart --pending --yes")).contains("n3 is streaming again");
        succeed(standby, "reinit n3 --yes", "pause", "restart n2 --yes", "resume", "stop --yes", "start");
        succeed(standby, "check primary sync lease backup role lag slots archive guard");
        // The simulated hosts share the directory for sockets.
        assertThat(standby.status().json().path("problems"))
                .allMatch(problem -> problem.path("what").asText().contains("has no socket"));
        changeMembers();

        source.succeed("stop --yes");
        standby.await("misses its source", status -> status.hasProblem("source_unavailable", ""));
        assertRefused("reinit n1 --yes --last-copy", "may still be needed");
        succeed(standby, "standby-cluster promote --source-is-off", "backup now");
        assertThat(standby.succeed("policy show")).contains("policy 1 is active");
        assertRefused(setup + " --stanza west", "--take-over");
        succeed(standby, setup + " --stanza west --take-over --yes", "backup now");
    }

    @Test
    void both_clusters_block_the_name_of_a_logical_slot_after_a_site_switchover() throws IOException {
        HostedCluster east = new HostedCluster(hosts, "east", List.of("n2"));
        String slots = "SELECT slot_type FROM pg_replication_slots";
        String demote = "standby-cluster demote --yes --source host=";
        source.create("");
        source.awaitPrimary();
        succeed(source, "settings set wal_level=logical", "restart --pending --in-place --yes");
        east.create("--source 'host=" + source.addresses() + " password=" + source.password("replication") + "'");
        east.awaitFollowing();
        sql("n1", "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')");

        assertThat(source.run(demote + east.addresses()).output()).contains("--accept-slot-loss to drop feed");
        hosts.awaitThat(
                "the slot is recorded",
                Incident.STREAMS,
                () -> Files.exists(east.state("n1").resolve("postgres/seen_slots.txt")));
        sql("n1", "CREATE UNLOGGED TABLE cache AS SELECT 1 AS id");
        assertThat(source.run(demote + east.addresses() + " --accept-slot-loss").output())
                .contains("public.cache", "--accept-unlogged-loss");
        succeed(source, demote + east.addresses() + " --accept-slot-loss --accept-unlogged-loss");
        succeed(east, "standby-cluster promote");

        assertThat(sql("n2", slots)).isEqualTo("physical");
        east.await("reports the loss", status -> status.hasProblem("slot_data_lost", "feed"));
        source.awaitFollowing();
        assertThat(sql("n1", slots)).isEqualTo("physical");
        succeed(east, demote + source.addresses());
        succeed(source, "standby-cluster promote");
        source.await("reports the loss", status -> status.hasProblem("slot_data_lost", "feed"));
        east.await("has no problem after its demotion", status -> !status.hasProblem("slot_data_lost", ""));
        sql("n1", "SELECT pg_drop_replication_slot('feed')");
        source.await("has no problem", status -> !status.hasProblem("slot_data_lost", ""));
    }

    private String sql(String host, String query) {
        return hosts.type(
                        host,
                        "psql -XAt -h \"$(sed -n 5p $QUORATE_POSTGRES_DATA/postmaster.pid)\" -U postgres -c \"" + query
                                + "\"")
                .checkedOutput();
    }

    private void changeMembers() {
        succeed(
                standby,
                "member set n3 --priority 10",
                "member set n3 --maintenance on",
                "member set n3 --maintenance off");
        hosts.stop(standby.host("n3"));
        succeed(standby, "member replace n3", "member remove n3");
        ProgramRun added = standby.run("-o json member add n4 --host " + hosts.address("n5"));
        assertThat(added.exitCode()).as(added.output()).isZero();
        hosts.type("n5", added.json().path("join").asText()).checkedOutput();
        hosts.startService("n5");
        succeed(standby, HEALTHY);
        hosts.stop("n5");
        hosts.stop(standby.host("n2"));
        standby.await(
                "has lost its quorum",
                status -> status.json().path("coordinator").isNull()
                        && status.state("n2").equals("unreachable")
                        && status.state("n4").equals("unreachable"));
        succeed(standby, "recover-quorum --lost n2,n4");
        CompletableFuture<Void> recovery =
                CompletableFuture.runAsync(() -> succeed(standby, "recover-quorum --lost n2,n4 --confirm east"));
        hosts.awaitAgentExit(standby.host("n1"));
        hosts.startService(standby.host("n1"));
        recovery.join();
        succeed(standby, HEALTHY);
    }

    private void assertRefused(String command, String reason) {
        ProgramRun run = standby.run(command);
        assertThat(run.output()).as(command).contains(reason);
        assertThat(run.exitCode()).as(command).isNotZero();
    }

    private static void succeed(HostedCluster cluster, String... commands) {
        for (String command : commands) {
            System.out.println("$ clusterctl " + command + "\n" + cluster.succeed(command));
        }
    }
}
