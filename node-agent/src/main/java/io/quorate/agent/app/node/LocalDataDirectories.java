package io.quorate.agent.app.node;

import io.quorate.agent.app.bootstrap.BootstrapProcess;
import io.quorate.agent.app.cli.DataDirectoryOperations;
import io.quorate.agent.app.cli.DataDirectoryOperations.Report;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.SlotLists;
import io.quorate.agent.core.fencing.Guard;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.feature.adoption.AdoptionPreflight;
import io.quorate.agent.feature.adoption.AdoptionReport;
import io.quorate.agent.feature.adoption.SlotChoices;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaUse;
import io.quorate.agent.feature.backup.restore.FreshRestore;
import io.quorate.agent.feature.backup.restore.IsolatedCopy;
import io.quorate.agent.feature.detach.CopiedData;
import io.quorate.agent.feature.detach.DataDetach;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrders;
import io.quorate.agent.feature.quorumrecovery.RecoveryRefusal;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LastServer;
import io.quorate.agent.os.ProcUptimeClock;
import io.quorate.agent.service.AgentLock;
import io.quorate.agent.service.ShippedLibraries;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Implements the data directory operations of the command line by delegating to the PostgreSQL adapter. */
public final class LocalDataDirectories implements DataDirectoryOperations {
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final Duration QUERY_LIMIT = Duration.ofSeconds(10);

    @Override
    public Report checkAdoption(AgentConfig config, boolean isComplete) {
        AdoptionReport report = preflight(config, ServerAccount.ofAgent()).check(isComplete, LIMIT);
        boolean hasStandbys = config.members().stream().filter(Member::isData).count() > 1;
        if (hasStandbys && config.clusterSettings().durability() != Durability.ASYNC) {
            report = report.withChange("commits wait for a standby, unless you set durability to async");
        }
        return new Report(report.isAllowed(), report.lines(isComplete));
    }

    @Override
    public SlotLists slotsByConsumer(AgentConfig config) throws IOException {
        SlotChoices choices = preflight(config, ServerAccount.ofAgent()).choicesForCurrentConsumers(QUERY_LIMIT);
        return new SlotLists(choices.keep(), choices.drop());
    }

    static AdoptionPreflight preflight(AgentConfig config, ServerAccount account) {
        return new AdoptionPreflight(
                config.toServerSettings(),
                account,
                new DataDirectoryProcesses(config.toServerSettings().data()),
                slotChoices(config));
    }

    /** Omits the witnesses, because a standby that runs on the host of a witness is not replaced and needs its slot. */
    static SlotChoices slotChoices(AgentConfig config) {
        Map<String, String> otherNodes = config.members().stream()
                .filter(member ->
                        member.kind() == MemberKind.DATA && !member.id().equals(config.node()))
                .collect(Collectors.toMap(
                        member -> member.id().name(),
                        member -> Address.parse(member.apiAddress()).host()));
        SlotLists lists = config.postgres().orElseThrow().adoptedSlots();
        return new SlotChoices(lists.keep(), lists.drop(), otherNodes);
    }

    @Override
    public boolean killServer(AgentConfig config) {
        try (LocalServer local = LocalServers.of(config, ShippedLibraries.guardScript(), ServerAccount.ofAgent())) {
            return local.isWitness() || local.fence().getAsBoolean();
        }
    }

    @Override
    public Report detach(AgentConfig config) {
        return withoutAgent(config, data -> data.detach(LIMIT));
    }

    @Override
    public Report detachCopy(Optional<Path> own, Path copy) {
        return report(new CopiedData(own, copy).detach());
    }

    @Override
    public Report restore(AgentConfig config, RestorePoint point, StanzaUse use, Consumer<String> progress)
            throws InterruptedException {
        if (config.postgres().isEmpty()) {
            return refused(config.node() + " is a witness and has no data directory");
        }
        try {
            if (!BootstrapProcess.mayBootstrap(config, true)) {
                return refused(
                        "this node already belongs to a cluster: use 'clusterctl restore' for a point-in-time recovery of that cluster");
            }
        } catch (IOException notKnown) {
            return refused("could not determine whether this node belongs to a cluster: " + FailureText.of(notKnown));
        }
        return report(new FreshRestore(config.toServerSettings(), ServerAccount.ofAgent(), point, use).run(progress));
    }

    @Override
    public Report restoreCopy(IsolatedCopy.Request copy, RestorePoint point, Consumer<String> progress)
            throws InterruptedException {
        return report(new IsolatedCopy(copy, ServerAccount.ofAgent()).create(point, progress));
    }

    @Override
    public Report rehearse(IsolatedCopy.Request copy, int port, Consumer<String> progress) throws InterruptedException {
        return report(new IsolatedCopy(copy, ServerAccount.ofAgent()).rehearse(port, progress));
    }

    @Override
    public Report removeCopy(IsolatedCopy.Request copy) throws InterruptedException {
        return report(new IsolatedCopy(copy, ServerAccount.ofAgent()).remove());
    }

    @Override
    public Report undoDetach(AgentConfig config) {
        return withoutAgent(config, data -> data.undo(LIMIT));
    }

    /** Runs the operation if no agent is running, and holds the agent lock so that no agent can start meanwhile. */
    private static Report withoutAgent(AgentConfig config, Function<DataDetach, ActionResult<List<String>>> work) {
        try {
            Optional<AgentLock> agentLock =
                    AgentLock.tryAcquireShared(config.directories().state());
            if (agentLock.isEmpty()) {
                return refused("an agent is running for node " + config.node() + ": stop the agent first");
            }
            try {
                // Agents of the first Quorate version hold only the lock of their Raft log.
                return new RecoveryOrders(config).isAgentRunning()
                        ? refused("an agent is running for node " + config.node() + ": stop the agent first")
                        : report(work.apply(detachOperation(config)));
            } finally {
                agentLock.get().close();
            }
        } catch (IOException | RecoveryRefusal notKnown) {
            return refused("could not determine whether an agent is running: " + FailureText.of(notKnown));
        }
    }

    /** Returns the operation that detaches the data directory. The caller must hold the agent lock. */
    static DataDetach detachOperation(AgentConfig config) {
        Path data = config.toServerSettings().data();
        Path lease = config.directories().lease();
        BootId boot = BootId.read();
        return new DataDetach(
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
    public boolean stop(AgentConfig config, StopLimit limit, Consumer<String> progress)
            throws IOException, InterruptedException {
        return new NodeStopper(config, ShippedLibraries.guardScript(), progress).run(limit);
    }
}
