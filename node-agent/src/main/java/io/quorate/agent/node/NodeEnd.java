package io.quorate.agent.node;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.fencing.Guard;
import io.quorate.agent.observation.StopLimit;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LeftOverPrograms;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.ServerAccount;
import io.quorate.agent.service.AgentLock;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Ends what still runs of a node whose agent does not: PostgreSQL in order, then the guards, which hold its deadline until then. For who has
 * the {@link AgentLock}.
 */
public final class NodeEnd {
    private static final Duration PROGRAMS = Duration.ofSeconds(5);
    private static final Duration GUARDS = Duration.ofSeconds(3);

    private final AgentConfig config;
    private final Path guardScript;
    private final Consumer<String> news;

    /** @param news gets what happens, in words for people; nothing where nothing runs */
    public NodeEnd(AgentConfig config, Path guardScript, Consumer<String> news) {
        this.config = config;
        this.guardScript = guardScript;
        this.news = news;
    }

    /**
     * @param limit for PostgreSQL to end in order
     * @return what is left, and what helps; empty when nothing runs any more
     */
    public Optional<String> run(StopLimit limit) throws InterruptedException {
        try (LocalServer local = LocalServers.of(config, guardScript, ServerAccount.ofAgent())) {
            endPrograms();
            endServer(local, limit);
            if (!local.fence().getAsBoolean()) {
                return Optional.of("PostgreSQL cannot be ended, or not be fenced: processes "
                        + local.processes().all() + "; stop this machine if they stay");
            }
            boolean isLeft = local.guards().filter(this::isLeft).isPresent();
            return isLeft ? Optional.of("a guard does not end") : Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            return Optional.of("what runs is not known: " + e.getMessage());
        }
    }

    /** Such as a clone that a killed agent has begun; they carry Quorate's mark. */
    private void endPrograms() throws IOException, InterruptedException {
        if (config.postgres().isPresent()) {
            List<Long> programs = new LeftOverPrograms(config.postgres().get().data()).endAll(PROGRAMS);
            if (!programs.isEmpty()) {
                news.accept("ended what worked on the data directory: processes " + programs);
            }
        }
    }

    private void endServer(LocalServer local, StopLimit limit) {
        if (local.processes().all().isEmpty()) {
            tellOfOthers();
            return;
        }
        news.accept("PostgreSQL runs without an agent: stopping it");
        ActionResult<WalPosition> stop = local.server().stopFast(limit.time(), limit.start(System::nanoTime));
        news.accept(
                stop instanceof ActionResult.Failed<WalPosition> failed
                        ? "PostgreSQL did not stop in order; its next start recovers it: " + failed.reason()
                        : "PostgreSQL has stopped");
    }

    private void tellOfOthers() {
        Optional<Path> data = config.postgres().map(PostgresConfig::data);
        if (data.filter(path -> !new DataDirectoryProcesses(path).all().isEmpty())
                .isPresent()) {
            news.accept("the PostgreSQL that runs in " + data.get() + " is not the cluster's: it is left alone");
        }
    }

    private boolean isLeft(Guard guards) {
        if (!guards.isThere()) {
            return false;
        }
        boolean hasLeft = guards.leave(GUARDS);
        news.accept("the guards have ended");
        return !hasLeft;
    }
}
