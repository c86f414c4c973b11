package io.quorate.deploy.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.Loads;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import io.quorate.deploy.harness.SharedCluster;
import io.quorate.deploy.harness.WritableWatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests renaming the data directory of a running primary. PostgreSQL does not notice and keeps writing to the renamed
 * directory. The agent must neither assume that the server has stopped nor leave it running alongside the next primary.
 */
@ExtendWith(SharedCluster.class)
@Tag("fencing")
@Tag("slow")
class RenamedDirectoryIT {
    private static final Duration COMMAND = Duration.ofMinutes(1);

    /** What exists at the original path after the rename. */
    enum Replacement {
        NOTHING,
        AN_EMPTY_DIRECTORY,
        A_COPY
    }

    /** Covers the case in which the replacement could be mistaken for the original directory. */
    @Test
    void a_primary_whose_directory_is_replaced_by_a_copy_is_killed_and_the_node_rejoins(Incident incident)
            throws SQLException, IOException {
        renameUnderRunningPrimary(Replacement.A_COPY, incident);
    }

    @ParameterizedTest
    @EnumSource(names = "A_COPY", mode = EnumSource.Mode.EXCLUDE)
    void a_primary_whose_directory_is_renamed_is_killed_and_the_node_rejoins(Replacement replacement, Incident incident)
            throws SQLException, IOException {
        renameUnderRunningPrimary(replacement, incident);
    }

    private static void renameUnderRunningPrimary(Replacement replacement, Incident incident)
            throws SQLException, IOException {
        LocalCluster cluster = incident.cluster();
        String primary = incident.primary();
        AgentLog log = AgentLog.of(cluster.node(primary));
        try (InsertLoad load = incident.load();
                Loads old = incident.loadsOnPrimary(1);
                WritableWatch watch = WritableWatch.on(cluster)) {
            incident.awaitRows("rows before", load);
            long postmaster = cluster.processes(primary).postmaster();
            Path data = cluster.data(primary);
            if (replacement == Replacement.A_COPY) {
                copyAsAfterACrash(cluster, primary, copyOf(data));
            }
            long renamed = System.nanoTime();
            Path elsewhere = Files.move(data, data.resolveSibling("elsewhere-" + renamed));
            replace(data, replacement);
            incident.awaitSuccessor(load);
            assertThat(isRunning(postmaster)).as("the old primary's server").isFalse();
            Duration rejoin = incident.awaitStreaming(primary, renamed);
            watch.assertOneAfterTheOther();
            incident.report("data directory renamed, then " + replacement, old.with(load), rejoin);
            assertThat(log.since()).anyMatch(line -> line.contains("renamed, removed or hidden by a mount"));
            assertThat(elsewhere.resolve("standby.signal")).isDirectory();
        }
    }

    @Test
    void guards_kill_the_primary_at_the_deadline_when_the_agent_is_frozen(Incident incident)
            throws SQLException, IOException {
        LocalCluster cluster = incident.cluster();
        String primary = incident.primary();
        try (InsertLoad load = incident.load();
                Loads old = incident.loadsOnPrimary(1);
                WritableWatch watch = WritableWatch.on(cluster)) {
            incident.awaitRows("rows before", load);
            long postmaster = cluster.processes(primary).postmaster();
            cluster.succeed("freeze", primary, "agent");
            Path data = cluster.data(primary);
            Files.move(data, data.resolveSibling("elsewhere-" + System.nanoTime()));
            replace(data, Replacement.AN_EMPTY_DIRECTORY);
            incident.awaitSuccessor(load);
            assertThat(isRunning(postmaster)).as("the old primary's server").isFalse();
            long thaw = System.nanoTime();
            cluster.succeed("thaw", primary);
            Duration rejoin = incident.awaitStreaming(primary, thaw);
            watch.assertOneAfterTheOther();
            incident.report("agent frozen, data directory renamed", old.with(load), rejoin);
        }
    }

    private static void replace(Path data, Replacement replacement) throws IOException {
        switch (replacement) {
            case NOTHING -> {}
            case AN_EMPTY_DIRECTORY -> succeed(List.of("mkdir", "-m", "700", data.toString()));
            case A_COPY -> Files.move(copyOf(data), data);
        }
    }

    private static Path copyOf(Path data) {
        return data.resolveSibling("data-copy");
    }

    /**
     * Copies the data directory while the node is frozen, like a snapshot. Most files are copied beforehand, because
     * the node must resume before its lease expires.
     */
    private static void copyAsAfterACrash(LocalCluster cluster, String node, Path copy) {
        String data = cluster.data(node).toString();
        // Files appear and disappear during this copy, so errors are ignored. The second copy makes the result
        // consistent.
        var _ = ProgramRun.of(Map.of(), COMMAND, ServerAccount.command(List.of("cp", "-a", data, copy.toString())));
        cluster.succeed("freeze", node, "host");
        try {
            succeed(List.of("cp", "-a", "--update", data + "/.", copy.toString()));
        } finally {
            cluster.succeed("thaw", node);
        }
    }

    /**
     * Returns true if the process is running. An exited process has no working directory, even while it is a zombie.
     */
    private static boolean isRunning(long pid) {
        return Files.exists(Path.of("/proc", Long.toString(pid), "cwd"));
    }

    private static void succeed(List<String> command) {
        ProgramRun run = ProgramRun.of(Map.of(), COMMAND, ServerAccount.command(command));
        assertThat(run.exitCode()).as(command + ": " + run.output()).isZero();
    }
}
