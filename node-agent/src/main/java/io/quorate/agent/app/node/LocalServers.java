package io.quorate.agent.app.node;

import io.quorate.agent.api.grpc.WatchedServer;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.core.fencing.Guard;
import io.quorate.agent.core.fencing.KillAndFence;
import io.quorate.agent.core.fencing.LoadWatch;
import io.quorate.agent.core.fencing.ProcessGuard;
import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.fencing.StopTimeWatch;
import io.quorate.agent.core.observation.AdoptionObstacle;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.feature.adoption.AdoptedServer;
import io.quorate.agent.feature.adoption.AdoptionReport;
import io.quorate.agent.feature.backup.ServerBackups;
import io.quorate.agent.feature.backup.engine.BackupChoice;
import io.quorate.agent.feature.reconcile.ServerRepair;
import io.quorate.agent.feature.settings.NodeSettings;
import io.quorate.agent.feature.upgrade.LocalUpgrade;
import io.quorate.agent.os.BootClock;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LastServer;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.os.scheduling.LoadProtection;
import io.quorate.agent.os.scheduling.ProtectionMethod;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.monitor.DataDirectoryOwnership;
import io.quorate.agent.postgres.rejoin.CloneSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Creates a node's {@link LocalServer} from the agent configuration. */
public final class LocalServers {
    private static final Duration PREFLIGHT = Duration.ofMinutes(1);

    private LocalServers() {}

    /**
     * Creates the components without load protection, for commands that do not run an agent.
     *
     * @param guardScript the path of the guard script
     * @throws UncheckedIOException if the kernel boot ID cannot be read; without it, no lease deadline can be trusted
     */
    public static LocalServer of(AgentConfig config, Path guardScript, ServerAccount account) {
        return config.postgres().isEmpty() ? WitnessServer.local() : of(config, guardScript, account, Optional.empty());
    }

    /**
     * Creates the components for a running agent, and protects the agent from the server's load with the allowed
     * methods. If the server of an earlier agent has a lease deadline but no guard, this starts the guards.
     */
    public static LocalServer forAgent(AgentConfig config, Path guardScript, Set<ProtectionMethod> allowed)
            throws IOException, InterruptedException {
        if (config.postgres().isEmpty()) {
            return WitnessServer.local();
        }
        LoadProtection protection = LoadProtection.establish(allowed);
        ServerAccount account = ServerAccount.ofAgent().withWorkloadPrefix(protection.workloadPrefix());
        return of(config, guardScript, account, Optional.of(protection));
    }

    private static LocalServer of(
            AgentConfig config, Path guardScript, ServerAccount account, Optional<LoadProtection> protection) {
        Path data = config.postgres().orElseThrow().data();
        Path lease = config.directories().lease();
        BootClock clock = new ProcUptimeClock();
        BootId boot = BootId.read();
        LastServer last = LastServer.in(lease, boot);
        DataDirectoryOwnership own = DataDirectoryOwnership.in(
                data,
                config.directories().postgres(),
                config.postgres().orElseThrow().adopt());
        DataDirectoryProcesses processes = new DataDirectoryProcesses(data, last, own::isForeign);
        LocalPostgresServer server = new LocalPostgresServer(
                config.toServerSettings(),
                account,
                processes,
                own,
                new CloneSettings(
                        BackupChoice::newest, config.postgres().orElseThrow().cloneMaxRate()),
                UnfinishedRejoin.Hook.NONE);
        ServerContext context = server.context();
        ServerRepair upkeep = new ServerRepair(context);
        List<String> realTime = protection.map(LoadProtection::guardPrefix).orElse(List.of());
        Guard process = new Guard(guardScript, realTime, data, lease, clock, boot);
        ProcessGuard guard = new ProcessGuard(process, clock);
        if (protection.isPresent() && last.isRunning()) {
            // The control loop starts only after the Raft log, which can take longer than the rest of the lease.
            guard.resumeDeadline();
        }
        StopTimeWatch stopTimeWatch =
                new StopTimeWatch(guardScript, realTime, lease, clock, boot, config.guardStopTimeFloor());
        Optional<LoadWatch> load =
                protection.map(applied -> new LoadWatch(applied, last, process, upkeep::maxConnections));
        return new LocalServer(
                false,
                server,
                processes,
                guard,
                Optional.of(process),
                new KillAndFence(
                        new DataDirectoryProcesses(data, last, own::isForeign),
                        new StandingFence(data),
                        own::isForeign),
                Optional.of(stopTimeWatch),
                load,
                Optional.of(new WatchedServer(
                        process::countWorking, server::statistics, () -> load.flatMap(LoadWatch::report))),
                Optional.of(new NodeSettings(context, own::isForeign)),
                Optional.of(upkeep),
                Optional.of(new AdoptedServer(
                        context,
                        () -> adoptionObstacle(config, account, own),
                        own::isServerRunning,
                        LocalDataDirectories.slotChoices(config))),
                Optional.of(new ServerBackups(context)),
                Optional.of(new LocalUpgrade(context, server.isPreparingReplacement())),
                Optional.of(server.standbyUpgrade()),
                server::close);
    }

    /**
     * Returns the reason why an existing data directory cannot be adopted, if there is one. Data that no agent has
     * managed yet is adopted only if {@code postgres.adopt} is set and the preflight checks pass.
     */
    private static Optional<AdoptionObstacle> adoptionObstacle(
            AgentConfig config, ServerAccount account, DataDirectoryOwnership own) {
        PostgresConfig postgres = config.postgres().orElseThrow();
        if (!postgres.adopt()) {
            return Optional.of(AdoptionObstacle.blocked(
                    "the data directory \"" + postgres.data()
                            + "\" contains existing data, which Quorate will not modify: set postgres.adopt to true to create the cluster from this data, or configure an empty directory",
                    own.isServerRunning()));
        }
        AdoptionReport report = LocalDataDirectories.preflight(config, account).checkObstacles(PREFLIGHT);
        if (report.refusals().isEmpty()) {
            return report.runningServer().map(running -> AdoptionObstacle.RUNNING_SERVER);
        }
        return Optional.of(AdoptionObstacle.blocked(
                "the existing data directory cannot be adopted: " + String.join("; ", report.refusals()),
                report.runningServer().isPresent()));
    }
}
