package io.quorate.deploy.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.Loads;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SharedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the ways out when the primary fails during a pause, while an application writes. */
@Tag("slow")
@ExtendWith(SharedCluster.class)
@Tag("failover")
class PausedPrimaryIT {
    /** Keeps a client connected to a frozen server while the declaration waits up to 35 s for a keepalive. */
    private static final Duration LONGER_THAN_DECLARATION = Duration.ofMinutes(3);

    private Optional<LocalCluster> paused = Optional.empty();

    /** Ends the pause that a failed test leaves in the shared cluster. */
    @AfterEach
    void resume() {
        paused.ifPresent(cluster -> cluster.run("clusterctl", "resume"));
    }

    @Test
    void every_message_names_the_declaration_which_elects_a_standby_without_a_lost_row(Incident incident)
            throws SQLException {
        LocalCluster cluster = incident.cluster();
        String lost = incident.primary();
        try (InsertLoad load = pause(incident)) {
            cluster.crash(lost, "host");
            String hint = "clusterctl declare-down " + lost + " --epoch "
                    + incident.before().epoch();
            cluster.awaitThat(
                    "the status names the way out",
                    Incident.WRITABLE,
                    () -> cluster.run("clusterctl", "status").output().contains(hint));
            for (String command : List.of(
                    "resume",
                    "status",
                    "failover --yes --to " + incident.standbys().get(0),
                    "recover-quorum --lost " + lost,
                    "member remove " + lost,
                    "check")) {
                ProgramRun run = cluster.run("clusterctl", command.split(" "));
                assertThat(run.output()).as(command).contains(hint).doesNotContain("wait:", "wait until");
                assertThat(run.exitCode()).as(command).isNotZero();
            }

            assertThat(declare(incident).checkedOutput()).contains("accepts writes");

            incident.awaitSuccessor(load);
            assertThat(declare(incident).output()).contains("exit code 0", "was already declared down");
            incident.assertLastReason("because its host was declared down by ");
            assertThat(cluster.succeed("clusterctl", "events").stdout()).contains("declared that the host of " + lost);
            incident.report("paused primary lost", load, incident.start(lost));
        }
    }

    @Test
    void a_server_that_responds_is_not_declared_down_and_a_frozen_one_is_fenced_when_it_returns(Incident incident)
            throws SQLException {
        LocalCluster cluster = incident.cluster();
        String node = incident.primary();
        try (InsertLoad load = pause(incident);
                Loads old = Loads.start(cluster.jdbcUrlOf(node, LONGER_THAN_DECLARATION), 1)) {
            assertThat(declare(incident).output()).contains("exit code 1", "is reporting its status");
            cluster.succeed("freeze", node, "agent");
            cluster.await(
                    "the others have a coordinator",
                    Incident.WRITABLE,
                    now -> now.isQuorum() && now.primary().isEmpty());
            assertThat(declare(incident).output()).contains("exit code 1", "PostgreSQL on " + node, "responds");
            incident.awaitRows("rows after the refusals", load);
            cluster.succeed("freeze", node, "host");
            incident.awaitDelay(Duration.ofSeconds(2));

            declare(incident).checkedOutput();

            long thaw = System.nanoTime();
            cluster.succeed("thaw", node);
            incident.report("paused primary frozen", old.with(load), incident.awaitStreaming(node, thaw));
        }
    }

    @Test
    void a_resume_replaces_a_primary_whose_agent_runs_without_its_data(Incident incident)
            throws SQLException, IOException {
        LocalCluster cluster = incident.cluster();
        String node = incident.primary();
        try (InsertLoad load = pause(incident)) {
            cluster.killPostmaster(node);
            incident.awaitGone(node);
            Files.move(cluster.data(node), cluster.node(node).resolve("lost-data"));
            cluster.awaitThat(
                    "the status names the way out",
                    Incident.WRITABLE,
                    () -> cluster.run("clusterctl", "status").output().contains("not restarted automatically"));

            cluster.succeed("clusterctl", "resume");

            incident.awaitSuccessor(load);
            incident.report("paused primary without data", load, incident.awaitStreaming(node, System.nanoTime()));
        }
    }

    private InsertLoad pause(Incident incident) throws SQLException {
        paused = Optional.of(incident.cluster());
        InsertLoad load = incident.load();
        incident.awaitRows("rows before", load);
        incident.cluster().succeed("clusterctl", "pause");
        return load;
    }

    private static ProgramRun declare(Incident incident) {
        String node = incident.primary();
        String epoch = Long.toString(incident.before().epoch());
        return incident.cluster().run("clusterctl", "declare-down", node, "--epoch", epoch, "--confirm", node);
    }
}
