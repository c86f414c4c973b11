package io.quorate.agent.feature.standbycluster;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.config.ConnectionString;
import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.decision.standbycluster.DemotionCheck;
import io.quorate.agent.core.decision.standbycluster.PromotionCheck;
import io.quorate.agent.core.decision.standbycluster.RoleChange;
import io.quorate.agent.core.decision.standbycluster.RoleChange.Verdict;
import io.quorate.agent.core.decision.standbycluster.RoleChangeEffects;
import io.quorate.agent.core.decision.standbycluster.SourceSurvey;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.os.NamedPool;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.UnloggedFiles;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.slots.SeenSlots;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.command.SourceCommand;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin;
import io.quorate.consensus.model.StandbyCluster;
import io.quorate.consensus.model.WalPosition;
import io.quorate.proto.v1.DemoteClusterRequest;
import io.quorate.proto.v1.ForgetSourceRequest;
import io.quorate.proto.v1.PromoteClusterRequest;
import io.quorate.proto.v1.StandbyClusterReply;
import io.quorate.proto.v1.StandbyClusterServiceGrpc;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Serves {@code clusterctl standby-cluster}. Each change is one entry in the Raft log, from which the agents finish it. */
public final class StandbyClusterService extends StandbyClusterServiceGrpc.StandbyClusterServiceImplBase
        implements AutoCloseable {
    private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);

    /** How long the nodes get to report the source's last WAL, so that their priorities decide and not their speed. */
    private static final Duration LEVELING = Duration.ofSeconds(1);

    private final NamedPool threads = new NamedPool("standby-cluster", 2);
    private final NodeId self;
    private final Optional<ServerContext> context;
    private final Supplier<ClusterView> views;
    private final Proposals proposals;
    private final OperatorCommands commands;
    private final Optional<SourceWatch> watch;
    private final Supplier<CompletableFuture<SwitchoverLosses>> losses;

    /** Creates the service, and starts watching the source. The context is empty on a witness. */
    public StandbyClusterService(
            NodeId self,
            Optional<ServerContext> context,
            ClusterLog log,
            Supplier<ClusterView> views,
            Proposals proposals,
            Journal journal,
            Supplier<CompletableFuture<SwitchoverLosses>> losses) {
        this.losses = losses;
        this.self = self;
        this.context = context;
        this.views = views;
        this.proposals = proposals;
        this.commands = new OperatorCommands(log, journal);
        this.watch = context.map(server -> new SourceWatch(server, views, proposals, journal));
        watch.ifPresent(started -> {
            log.subscribe(started::onApplied);
            started.onApplied(log.applied());
        });
    }

    @FunctionalInterface
    private interface Check {
        RoleChange run(ServerContext server, ClusterState state)
                throws IOException, SQLException, OperationFailed, InterruptedException;
    }

    @Override
    public void promote(PromoteClusterRequest request, StreamObserver<StandbyClusterReply> reply) {
        serve(reply, "promoted the cluster", request.getRequestedBy(), request.getDryRun(), (server, state) -> {
            Optional<NodeId> wanted = Optional.of(request.getTo())
                    .filter(name -> !name.isEmpty())
                    .map(name -> RequestChecks.requiredNode(name, state));
            SourceSurvey survey = survey(server, state, SourceWatch.watched(state));
            Optional<WalPosition> checkpoint = Optional.empty();
            if (state.isFollowing() && survey.primary().isEmpty()) {
                watch.orElseThrow().pollSoon();
                survey = new SourceSurvey(levelView(state), survey.hosts());
                checkpoint = shutdownCheckpoint(server, survey.view().positionOf(self));
            }
            RoleChange change = new PromotionCheck(
                            survey,
                            self,
                            checkpoint,
                            wanted,
                            request.getSourceIsOff(),
                            request.getIgnoreUnknownRole(),
                            RequestChecks.requestedBy(request.getRequestedBy()))
                    .run();
            if (!request.getAcceptUnloggedLoss()) {
                change = change.refusedForUnloggedRows(new SourceUnloggedRows(server, survey)
                        .refusal(change, checkpoint.isPresent(), request.getDryRun()));
            }
            return state.isFollowing() && change.verdict() != Verdict.NOT_YET
                    ? change.withFindings(warnings(server, survey, request.getDryRun()))
                    : change;
        });
    }

    /** Returns what a promotion changes for applications. Only a dry run waits for a new comparison with the source. */
    private List<String> warnings(ServerContext server, SourceSurvey survey, boolean isDryRun) {
        List<String> warnings = new ArrayList<>();
        if (survey.hasUnlistedPrimary() || survey.view().state().isFollowingStandby()) {
            warnings.add(SourceContents.UNSEEN_SLOTS);
        }
        try {
            if (survey.live().isPresent()) {
                SourceAccess rules = watch.orElseThrow().rules();
                if (isDryRun) {
                    rules.check(survey.view().state());
                }
                rules.differences().forEach(text -> warnings.add(self + ": " + text));
            }
            if (isDryRun && UnloggedFiles.exist(server.files().data())) {
                warnings.add(
                        "unlogged tables are empty after the promotion; after a clean stop of the source, --source-is-off also needs --accept-unlogged-loss");
            }
            SourceContents.slots(new SeenSlots(server).names()).ifPresent(warnings::add);
            try (ServerSession session = server.sessions().openQuickly(Deadline.in(SourceProbe.TIMEOUT))) {
                new SeenSlots(server).capacityWarning(session).ifPresent(warnings::add);
                SourceContents.subscriptions(session).ifPresent(warnings::add);
            }
        } catch (IOException | SQLException e) {
            warnings.add(self + " could not list all differences, slots and subscriptions: " + FailureText.of(e));
        }
        return warnings.stream().map(text -> "warning: " + text).toList();
    }

    @Override
    public void demote(DemoteClusterRequest request, StreamObserver<StandbyClusterReply> reply) {
        serve(reply, "demoted the cluster", request.getRequestedBy(), request.getDryRun(), (server, state) -> {
            Source asked = sourceOf(request, state, server.secrets().replicationPassword());
            // A site switchover must remain possible during a rolling upgrade. The findings name what is not recorded.
            Source source =
                    state.formatVersion() < SourceLogin.FORMAT && asked.login().equals(SourceLogin.DEFAULT)
                            ? asked.with(SourceLogin.UNSPECIFIED)
                            : asked;
            commands.requireFormat(SourceCommand.formatOf(source));
            SourceSurvey survey = survey(server, state, asked);
            RoleChange change = new DemotionCheck(
                            survey, source, request.getAcceptSlotLoss(), DemotedSlots.list(server, survey.view()))
                    .run()
                    .withFindings(describe(source))
                    .limitedTo(request.getConfirmedPlan());
            boolean stopsPrimary = change.verdict() == Verdict.ACCEPTED && !state.isFollowing();
            return stopsPrimary && !request.getAcceptUnloggedLoss()
                    ? change.refusedForUnloggedRows(
                            losses.get().join().refusals(false, true).stream().findFirst())
                    : change;
        });
    }

    @Override
    public void forget(ForgetSourceRequest request, StreamObserver<StandbyClusterReply> reply) {
        serve(
                reply,
                "removed the former source",
                request.getRequestedBy(),
                false,
                (server, state) -> state.isFollowing() || state.isDemoting()
                        ? RoleChange.of(
                                Verdict.REFUSED,
                                "the cluster still needs its source: run 'clusterctl standby-cluster promote' first",
                                List.of())
                        : RoleChange.accepted(
                                new SourceCommand.Forget(state.lastEpoch()),
                                "the agents no longer connect to the former source",
                                List.of()));
    }

    private static List<String> describe(Source source) {
        return Stream.concat(
                        Stream.of("connections to the source use sslmode=" + source.sslMode()),
                        SourcePreflight.warnings(source).stream().map(text -> "warning: " + text))
                .toList();
    }

    private Source sourceOf(DemoteClusterRequest request, ClusterState state, String password)
            throws InterruptedException {
        try {
            ConnectionString given = ConnectionString.parse(request.getSource()).requireReplicationRole();
            if (!given.value("password").orElse(password).equals(password)) {
                throw new IllegalArgumentException(
                        "the password differs from this cluster's replication.password, which both sides share: omit it");
            }
            Source previous = state.standby().map(StandbyCluster::source).orElse(Source.NONE);
            Source source = given.toSource(request.getStanza(), request.getRepository(), previous);

            boolean isUndecided = given.leavesTlsOpen()
                    && !source.requiresTls()
                    && !previous.hosts().containsAll(source.hosts());
            return isUndecided && SourcePreflight.supportsTls(source, password) ? source.requiringTls() : source;
        } catch (IllegalArgumentException e) {
            throw Refusals.invalid("--source: " + e.getMessage());
        }
    }

    private SourceSurvey survey(ServerContext server, ClusterState state, Source source)
            throws OperationFailed, InterruptedException {
        // A position that is read after the answers would make a busy source appear to lag.
        ClusterView before = viewWith(state);
        try (SourceProbe probe = new SourceProbe(source, server.secrets().replicationPassword())) {
            return new SourceSurvey(before, probe.ask(state.members().values(), true));
        }
    }

    private ClusterView viewWith(ClusterState state) {
        ClusterView now = views.get();
        return new ClusterView(state, now.statuses(), now.reachableWithin());
    }

    private ClusterView levelView(ClusterState state) throws InterruptedException {
        Deadline deadline = Deadline.in(LEVELING);
        while (true) {
            ClusterView view = viewWith(state);
            if (deadline.hasPassed()
                    || state.layout().voters().stream()
                                    .flatMap(node -> view.positionOf(node).stream())
                                    .distinct()
                                    .count()
                            <= 1) {
                return view;
            }
            Thread.sleep(LEVELING.toMillis() / 50);
        }
    }

    private static Optional<WalPosition> shutdownCheckpoint(ServerContext server, Optional<WalPosition> end)
            throws IOException, SQLException, InterruptedException {
        if (end.isEmpty()) {
            return end;
        }
        try (ServerSession session = server.sessions().openQuickly(Deadline.in(SourceProbe.TIMEOUT))) {
            return new ShutdownCheckpoint(server.files().wal(), WalSegments.segmentSize(session), end.get()).find();
        }
    }

    private void serve(
            StreamObserver<StandbyClusterReply> reply,
            String event,
            String requestedBy,
            boolean isDryRun,
            Check check) {
        GrpcResponses.send(
                reply,
                "StandbyCluster",
                CompletableFuture.supplyAsync(
                        () -> {
                            commands.requireFormat(SourceCommand.FORMAT);
                            String requester = RequestChecks.requestedBy(requestedBy);
                            RoleChange change = RoleChangeEffects.check(run(check), views.get());
                            if (isDryRun || change.command().isEmpty()) {
                                return toReply(change);
                            }
                            ProposalOutcome outcome = proposals
                                    .propose(change.command().get(), PROPOSAL_TIMEOUT)
                                    .join();
                            if (outcome instanceof ProposalOutcome.Rejected rejected) {
                                return toReply(RoleChange.of(
                                        Verdict.NOT_YET, rejected.rejection().detail(), change.findings()));
                            }
                            if (!outcome.isApplied()) {
                                throw Refusals.unknown("a majority did not confirm the change; run the command again");
                            }
                            commands.recordRequest(event + ": " + change.reason(), requester);
                            return toReply(change);
                        },
                        threads.executor()));
    }

    private RoleChange run(Check check) {
        try {
            return check.run(
                    context.orElseThrow(() -> Refusals.refused(Refusals.NO_SERVER)),
                    views.get().state());
        } catch (IOException | SQLException | OperationFailed e) {
            return RoleChange.of(Verdict.NOT_YET, self + " could not run the checks: " + FailureText.of(e), List.of());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return RoleChange.of(Verdict.NOT_YET, "the agent of " + self + " is stopping", List.of());
        }
    }

    private static StandbyClusterReply toReply(RoleChange change) {
        boolean losesRows = change.verdict() == Verdict.LOSES_UNLOGGED_ROWS;
        return StandbyClusterReply.newBuilder()
                .setVerdict(StandbyClusterReply.Verdict.valueOf(
                        "VERDICT_" + (losesRows ? Verdict.REFUSED : change.verdict())))
                .setNeedsAcceptUnloggedLoss(losesRows)
                .setReason(change.reason())
                .addAllFindings(change.findings())
                .setNode(change.node().map(NodeId::name).orElse(""))
                .setNoLoss(change.isLossless())
                .build();
    }

    @Override
    public void close() {
        threads.close();
        watch.ifPresent(SourceWatch::close);
    }
}
