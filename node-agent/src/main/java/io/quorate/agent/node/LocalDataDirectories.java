package io.quorate.agent.node;

import io.quorate.agent.adoption.AdoptionPreflight;
import io.quorate.agent.adoption.AdoptionReport;
import io.quorate.agent.backup.model.RestorePoint;
import io.quorate.agent.backup.restore.FreshRestore;
import io.quorate.agent.bootstrap.FoundingProcess;
import io.quorate.agent.cli.DataDirectoryWork;
import io.quorate.agent.cli.DataDirectoryWork.Report;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.detach.CopiedData;
import io.quorate.agent.detach.ReleaseData;
import io.quorate.agent.fencing.Guard;
import io.quorate.agent.observation.StopLimit;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LastServer;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.postgres.ServerAccount;
import io.quorate.agent.recovery.RecoveryRefusal;
import io.quorate.agent.recovery.RecoveryWork;
import io.quorate.agent.service.AgentLock;
import io.quorate.agent.service.ShippedLibraries;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/** Implements the data directory operations of the command line by delegating to the PostgreSQL adapter. */
public final class LocalDataDirectories implements DataDirectoryWork {
    private static final Duration LIMIT = Duration.ofMinutes(1);

    @Override
    public Report checkAdoption(AgentConfig config) {
        AdoptionReport report = new AdoptionPreflight(
                        config.toServerSettings(),
                        ServerAccount.ofAgent(),
                        new DataDirectoryProcesses(config.toServerSettings().data()))
                .check(LIMIT);
        List<String> lines = new ArrayList<>();
        report.refusals().forEach(text -> lines.add("refused: " + text));
        report.warnings().forEach(text -> lines.add("warning: " + text));
        report.shared().forEach(text -> lines.add("will apply to all nodes: " + text));
        report.left().forEach(text -> lines.add("will not be applied to other nodes: " + text));
        report.changes().forEach(text -> lines.add("will change: " + text));
        return new Report(report.isAllowed(), lines);
    }

    @Override
    public boolean endServer(AgentConfig config) {
        try (LocalServer local = LocalServers.of(config, ShippedLibraries.guardScript(), ServerAccount.ofAgent())) {
            return local.isWitness() || local.fence().getAsBoolean();
        }
    }

    @Override
    public Report release(AgentConfig config) {
        return withoutAgent(config, data -> data.release(LIMIT));
    }

    @Override
    public Report releaseCopy(Optional<Path> own, Path copy) {
        return report(new CopiedData(own, copy).release());
    }

    @Override
    public Report restore(AgentConfig config, RestorePoint point, Consumer<String> news) throws InterruptedException {
        if (config.postgres().isEmpty()) {
            return refused(config.node() + " is a witness and has no data directory");
        }
        try {
            if (!FoundingProcess.mayFound(config, true)) {
                return refused(
                        "this node already belongs to a cluster: use 'clusterctl restore' for a point-in-time recovery of that cluster");
            }
        } catch (IOException notKnown) {
            return refused("could not determine whether this node belongs to a cluster: " + notKnown.getMessage());
        }
        return report(new FreshRestore(config.toServerSettings(), ServerAccount.ofAgent(), point).run(news));
    }

    @Override
    public Report takeBack(AgentConfig config) {
        return withoutAgent(config, data -> data.undo(LIMIT));
    }

    /** Runs the operation if no agent is running, and holds the agent lock so that no agent can start meanwhile. */
    private static Report withoutAgent(AgentConfig config, Function<ReleaseData, ActionResult<List<String>>> work) {
        try {
            Optional<AgentLock> alone = AgentLock.keepOut(config.directories().state());
            if (alone.isEmpty()) {
                return refused("an agent is running for node " + config.node() + ": stop the agent first");
            }
            try {
                // Agents of the first Quorate version hold only the lock of their Raft log.
                return new RecoveryWork(config).isAgentRunning()
                        ? refused("an agent is running for node " + config.node() + ": stop the agent first")
                        : report(work.apply(releaseData(config)));
            } finally {
                alone.get().close();
            }
        } catch (IOException | RecoveryRefusal notKnown) {
            return refused("could not determine whether an agent is running: " + notKnown.getMessage());
        }
    }

    /** Returns the operation that detaches the data directory. The caller must hold the agent lock. */
    static ReleaseData releaseData(AgentConfig config) {
        Path data = config.toServerSettings().data();
        Path lease = config.directories().lease();
        BootId boot = BootId.read();
        return new ReleaseData(
                config.toServerSettings(),
                ServerAccount.ofAgent(),
                // Also find a server whose data directory was renamed, because the guards still protect that server.
                new DataDirectoryProcesses(data, LastServer.in(lease, boot), () -> false),
                new Guard(ShippedLibraries.guardScript(), data, lease, new ProcUptimeClock(), boot));
    }

    private static Report report(ActionResult<List<String>> result) {
        return result instanceof ActionResult.Done<List<String>> done
                ? new Report(true, done.value())
                : refused(((ActionResult.Failed<List<String>>) result).reason());
    }

    private static Report refused(String why) {
        return new Report(false, List.of(why));
    }

    @Override
    public boolean stop(AgentConfig config, StopLimit limit, Consumer<String> news)
            throws IOException, InterruptedException {
        return new StopWork(config, ShippedLibraries.guardScript(), news).run(limit);
    }
}
