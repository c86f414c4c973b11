package io.quorate.deploy.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A paused cluster in which every agent and guard is stopped with SIGSTOP. The servers keep running with their
 * synchronous replication settings, and no Quorate process runs beside them. Closing this object continues the
 * processes, still warmed up, and resumes the cluster.
 */
record FrozenAgents(LocalCluster cluster) implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /**
     * Pauses the cluster and stops its agents and guards.
     *
     * @param primary the node whose guard must know about the pause before its agent is stopped
     */
    static FrozenAgents of(LocalCluster cluster, String primary) {
        cluster.succeed("clusterctl", "pause");
        cluster.awaitThat("the guard of " + primary + " knows of the pause", TIMEOUT, () -> isPaused(cluster, primary));
        // Stop the agents first, because a running agent would replace a stopped guard.
        cluster.names().forEach(name -> cluster.succeed("freeze", name, "agent"));
        FrozenAgents frozen = new FrozenAgents(cluster);
        frozen.signalGuards("-STOP");
        return frozen;
    }

    private static boolean isPaused(LocalCluster cluster, String primary) throws IOException {
        return Files.readString(cluster.node(primary).resolve("lease/deadline"))
                .strip()
                .endsWith(" paused");
    }

    private void signalGuards(String signal) {
        List<String> command = new ArrayList<>(List.of("sh", "-c", "kill \"$@\"", "sh", signal));
        cluster.names().forEach(name -> cluster.guards(name).pids().forEach(pid -> command.add(pid.toString())));
        ProgramRun run = ProgramRun.of(Map.of(), TIMEOUT, ServerAccount.command(command));
        assertThat(run.exitCode()).as(command + ": " + run.output()).isZero();
    }

    @Override
    public void close() {
        signalGuards("-CONT");
        cluster.names().forEach(name -> cluster.succeed("thaw", name));
        cluster.awaitThat(
                "resumed", TIMEOUT, () -> cluster.run("clusterctl", "resume").exitCode() == 0);
        cluster.awaitHealthy(TIMEOUT);
    }
}
