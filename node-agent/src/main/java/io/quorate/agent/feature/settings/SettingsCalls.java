package io.quorate.agent.feature.settings;

import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.decision.operator.SettingsChange;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.network.transport.AuditTrail;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.schedule.CronSchedule;
import io.quorate.agent.postgres.config.HbaLines;
import io.quorate.agent.postgres.config.ListenerSettings;
import io.quorate.common.OperationKind;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.SettingsCodec;
import io.quorate.consensus.command.ClusterCommand.ChangeSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import io.quorate.consensus.model.SettingsVersion;
import io.quorate.proto.v1.ChangeSettingsReply;
import io.quorate.proto.v1.ChangeSettingsRequest;
import io.quorate.proto.v1.TrySettingsReply;
import io.quorate.proto.v1.TrySettingsRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Handles the API calls that change the cluster-wide PostgreSQL settings. Only the coordinator accepts a change. The
 * methods never block.
 */
public final class SettingsCalls {
    /** The most queries that the test of a backup repository runs. */
    private static final int REPOSITORY_QUERIES = 5;

    private final ClusterViews views;
    private final OperatorCommands commands;
    private final SettingsValidator validator;

    public SettingsCalls(ClusterViews views, OperatorCommands commands, SettingsValidator validator) {
        this.views = views;
        this.commands = commands;
        this.validator = validator;
    }

    public CompletableFuture<TrySettingsReply> validateLocally(TrySettingsRequest request) {
        return validator.local().apply(request);
    }

    public CompletableFuture<ChangeSettingsReply> change(ChangeSettingsRequest request) {
        // A value is logged only after its validation, because an invalid one may be a misplaced secret.
        Consumer<String> audited = AuditTrail.argumentsOfCall();
        audited.accept(SettingsAudit.withoutValues(
                SettingsCodec.toProto(views.now().state().postgresSettings()), request));
        commands.requireCoordinator();
        ClusterView view = views.now();
        Refusals.require(OperationConflicts.refusals(view, OperationKind.SETTINGS_CHANGE));
        Refusals.require(new SettingsChange(view, request.getAfter()).refusals());
        ClusterState state = view.state();
        PostgresSettings wanted = settings(request);
        SettingsVersion next = new SettingsVersion(
                request.getAfter() + 1,
                wanted,
                RequestChecks.requestedBy(request.getRequestedBy()),
                System.currentTimeMillis());
        List<NodeId> servers = state.members().values().stream()
                .filter(Member::isData)
                .map(Member::id)
                .toList();
        Map<String, String> stored = state.postgresSettings().settings().parameters();
        refuse(IneffectiveParameters.refusals(
                stored,
                wanted.parameters(),
                view.earlierAgents().stream().map(Member::id).toList()));
        refuse(unknownToEarlierAgents(state.postgresSettings().settings(), wanted, view.earlierAgents()));
        List<String> refusals = new ArrayList<>(NodeSettings.refusals(wanted, servers.size() - 1));
        // An unknown name that is stored already must not block other changes.
        stored.keySet()
                .forEach(name -> IneffectiveParameters.unknownBackupName(name).ifPresent(refusals::remove));
        refuse(refusals);
        refuse(CronSchedule.neverDue(stored, wanted.parameters()));
        TrySettingsRequest validation = TrySettingsRequest.newBuilder()
                .addAllParameters(request.getParametersList())
                .addAllHbaLines(request.getHbaLinesList())
                .addAllIdentLines(request.getIdentLinesList())
                .addAllSlots(request.getSlotsList())
                .build();
        Duration repositoryTime = BackupPlan.atNewLocation(stored, wanted.parameters())
                .map(plan -> plan.timeout().multipliedBy(REPOSITORY_QUERIES))
                .orElse(Duration.ZERO);
        Function<NodeId, Duration> extraTime = node -> view.isReachable(node) ? repositoryTime : Duration.ZERO;
        return validateOnAll(servers, validation, extraTime).thenCompose(notes -> {
            audited.accept(SettingsAudit.of(SettingsCodec.toProto(state.postgresSettings()), request));
            ChangeSettingsReply reply = ChangeSettingsReply.newBuilder()
                    .setVersion(SettingsCodec.toProto(next))
                    .addAllNotes(notes)
                    .build();
            return request.getDryRun()
                    ? CompletableFuture.completedFuture(reply)
                    : commands.apply(new ChangeSettings(next), _ -> reply);
        });
    }

    private static PostgresSettings settings(ChangeSettingsRequest request) {
        try {
            return SettingsCodec.settings(
                    request.getParametersList(),
                    request.getHbaLinesList(),
                    request.getIdentLinesList(),
                    request.getSlotsList());
        } catch (CodecException e) {
            throw Refusals.invalid(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns a refusal if the change adds settings for local connections while an earlier agent is a member. That agent
     * would ignore them, and as the coordinator it would refuse every further change.
     */
    private static List<String> unknownToEarlierAgents(
            PostgresSettings stored, PostgresSettings wanted, List<Member> earlier) {
        List<String> added = new ArrayList<>(forLocalConnections(wanted));
        added.removeAll(forLocalConnections(stored));
        return added.isEmpty() || earlier.isEmpty()
                ? List.of()
                : List.of("'" + added.get(0) + "' cannot be set yet: upgrade the agent on "
                        + Wording.list(earlier.stream().map(Member::id).toList()) + " first");
    }

    private static List<String> forLocalConnections(PostgresSettings settings) {
        return Stream.concat(
                        settings.parameters().keySet().stream().filter(ListenerSettings::isParameter),
                        settings.hbaLines().stream().filter(HbaLines::isLocalRule))
                .toList();
    }

    private static void refuse(List<String> problems) {
        if (!problems.isEmpty()) {
            throw Refusals.invalid(String.join("; ", problems));
        }
    }

    /**
     * Validates the settings on every server. The future completes with a note for each node that could not be reached,
     * and fails if any server rejects the settings.
     */
    private CompletableFuture<List<String>> validateOnAll(
            List<NodeId> servers, TrySettingsRequest validation, Function<NodeId, Duration> extraTime) {
        Map<String, Set<NodeId>> problems = new TreeMap<>();
        List<String> notes = new ArrayList<>();
        List<CompletableFuture<?>> answers = new ArrayList<>();
        for (NodeId server : servers) {
            answers.add(validator
                    .validateOn(server, validation, extraTime.apply(server))
                    .handle((reply, failure) -> {
                        synchronized (problems) {
                            if (failure == null) {
                                reply.getProblemsList()
                                        .forEach(problem -> problems.computeIfAbsent(problem, _ -> new TreeSet<>())
                                                .add(server));
                            } else {
                                notes.add(server
                                        + " could not validate the settings now, and will do so when it is running");
                            }
                        }
                        return server;
                    }));
        }
        return CompletableFuture.allOf(answers.toArray(new CompletableFuture<?>[0]))
                .thenApply(_ -> {
                    refuse(problems.entrySet().stream()
                            .map(each -> each.getKey() + " (reported by " + Wording.list(each.getValue()) + ")")
                            .toList());
                    if (notes.size() == servers.size()) {
                        throw Refusals.refused(
                                "could not validate the settings: no node's PostgreSQL server was available");
                    }
                    return notes;
                });
    }
}
