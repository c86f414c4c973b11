package io.quorate.agent.app.node;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.core.fencing.Guard;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LeftOverPrograms;
import io.quorate.agent.service.AgentLock;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Stops the remaining processes of a node whose agent is not running. It shuts down PostgreSQL cleanly and then stops
 * the guards, which enforce the lease deadline until then. The caller must hold the {@link AgentLock}.
 */
public final class NodeShutdown {
    private static final Duration PROGRAMS = Duration.ofSeconds(5);
    private static final Duration GUARDS = Duration.ofSeconds(3);

    private final AgentConfig config;
    private final Path guardScript;
    private final Consumer<String> progress;

    /**
     * Creates the shutdown procedure for a node.
     *
     * @param progress receives progress messages for the operator; it receives none if nothing is running
     */
    public NodeShutdown(AgentConfig config, Path guardScript, Consumer<String> progress) {
        this.config = config;
        this.guardScript = guardScript;
        this.progress = progress;
    }

    /**
     * Stops PostgreSQL, leftover helper programs and the guards.
     *
     * @param limit the time limit for a clean shutdown of PostgreSQL
     * @return a description of what is still running and what to do about it; empty if everything has stopped
     */
    public Optional<String> run(StopLimit limit) throws InterruptedException {
        try (LocalServer local = LocalServers.of(config, guardScript, ServerAccount.ofAgent())) {
            killLeftoverPrograms();
            stopServer(local, limit);
            if (!local.fence().getAsBoolean()) {
                return Optional.of("could not kill or fence PostgreSQL (processes "
                        + local.processes().all() + "): shut down this machine if the processes keep running");
            }
            boolean isGuardStillRunning =
                    local.guards().filter(this::isGuardStillRunning).isPresent();
            return isGuardStillRunning ? Optional.of("a guard process did not exit") : Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            return Optional.of("could not determine which processes are running: " + FailureText.of(e));
        }
    }

    /**
     * Kills leftover helper programs, such as a clone that a killed agent had started. These programs are recognized by
     * Quorate's process marker.
     */
    private void killLeftoverPrograms() throws IOException, InterruptedException {
        if (config.postgres().isPresent()) {
            List<Long> programs = new LeftOverPrograms(config.postgres().get().data()).killAll(PROGRAMS);
            if (!programs.isEmpty()) {
                progress.accept("killed leftover processes that were using the data directory: " + programs);
            }
        }
    }

    private void stopServer(LocalServer local, StopLimit limit) {
        if (local.processes().all().isEmpty()) {
            reportForeignServer();
            return;
        }
        progress.accept("stopping PostgreSQL, which is running without an agent");
        ActionResult<WalPosition> stop = local.server().stopFast(limit.time(), limit.start(System::nanoTime));
        progress.accept(
                stop instanceof ActionResult.Failed<WalPosition> failed
                        ? "PostgreSQL did not shut down cleanly and will perform crash recovery at its next start: "
                                + failed.reason()
                        : "PostgreSQL has stopped");
    }

    private void reportForeignServer() {
        Optional<Path> data = config.postgres().map(PostgresConfig::data);
        if (data.filter(path -> !new DataDirectoryProcesses(path).all().isEmpty())
                .isPresent()) {
            progress.accept("the PostgreSQL server in \"" + data.get()
                    + "\" does not belong to the cluster and was left running");
        }
    }

    private boolean isGuardStillRunning(Guard guards) {
        if (!guards.exists()) {
            return false;
        }
        boolean hasExited = guards.stopAndWait(GUARDS);
        progress.accept("the guard processes have exited");
        return !hasExited;
    }
}
