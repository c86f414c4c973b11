package io.quorate.agent.api.grpc;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.decision.Degradation;
import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.decision.operator.FailoverPreflight;
import io.quorate.agent.core.decision.operator.OperationConflicts;
import io.quorate.agent.core.decision.operator.OperatorRule;
import io.quorate.agent.core.decision.operator.Preflight;
import io.quorate.agent.core.decision.operator.SlotProtection;
import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.decision.operator.SwitchoverPostconditions;
import io.quorate.agent.core.decision.operator.SwitchoverPreflight;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.common.LegacyText;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.StoredSentences;
import io.quorate.consensus.model.Switchover;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.SwitchoverRequest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Handles the API calls for a switchover or manual failover. It starts the operation and streams its progress, or in a
 * dry run only reports whether the operation is possible.
 */
final class SwitchoverCalls implements AutoCloseable {
    private final ClusterViews views;
    private final OperatorCommands commands;
    private final FitnessRecheck recheck;
    private final LossCheck losses;
    private final LongSupplier nanoTime;
    private final StreamTiming timing;
    private final ScheduledExecutorService thread;

    SwitchoverCalls(
            ClusterViews views,
            OperatorCommands commands,
            FitnessRecheck recheck,
            LossCheck losses,
            LongSupplier nanoTime,
            StreamTiming timing) {
        this.recheck = recheck;
        this.losses = losses;
        this.views = views;
        this.commands = commands;
        this.nanoTime = nanoTime;
        this.timing = timing;
        this.thread = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("switchover-stream"));
    }

    void switchover(SwitchoverRequest request, StreamObserver<SwitchoverProgress> reply) {
        ServerCallStreamObserver<SwitchoverProgress> caller = accept(reply);
        try {
            commands.requireCoordinator();
            Optional<NodeId> target =
                    RequestChecks.target(request.getTo(), views.now().state());
            CompletableFuture<SwitchoverLosses> lost = request.getAcceptUnloggedLoss() && request.getAcceptSlotLoss()
                    ? CompletableFuture.completedFuture(SwitchoverLosses.NONE)
                    : losses.ofPrimary();
            CompletableFuture<Void> _ = recheck.ofStandbys(target)
                    .thenAcceptBothAsync(
                            lost,
                            (_, found) -> checkedSwitchover(request, found, caller),
                            Context.current().fixedContextExecutor(thread));
        } catch (RuntimeException e) {
            GrpcResponses.fail(caller, OperatorRule.SWITCHOVER.subject(), e);
        }
    }

    /** Lets a switchover that has begun continue if the caller disconnects. The stream detects the cancellation itself. */
    private static ServerCallStreamObserver<SwitchoverProgress> accept(StreamObserver<SwitchoverProgress> reply) {
        var caller = (ServerCallStreamObserver<SwitchoverProgress>) reply;
        caller.setOnCancelHandler(() -> {});
        return caller;
    }

    private void checkedSwitchover(
            SwitchoverRequest request, SwitchoverLosses lost, ServerCallStreamObserver<SwitchoverProgress> caller) {
        if (caller.isCancelled()) {
            return;
        }
        Supplier<String> requester = () -> RequestChecks.requestedBy(request.getRequestedBy())
                + (request.getAcceptSlotLoss() ? LegacyText.ACCEPTS_SLOT_LOSS : "");
        answer(
                OperatorRule.SWITCHOVER,
                Switchover.Kind.SWITCHOVER,
                request.getDryRun(),
                request.getAcceptSlotLoss(),
                requester,
                caller,
                view -> {
                    Preflight checked = preflight(request, view);
                    List<String> refusals = lost.refusals(request.getAcceptUnloggedLoss(), request.getAcceptSlotLoss());
                    return checked instanceof Preflight.Ready && !refusals.isEmpty()
                            ? new Preflight.Refused(refusals)
                            : checked;
                });
    }

    private static Preflight preflight(SwitchoverRequest request, ClusterView view) {
        Optional<NodeId> target = RequestChecks.target(request.getTo(), view.state());
        String site = request.getToSite();
        Set<String> sites = view.state().layout().sites().keySet();
        if (!site.isEmpty() && (target.isPresent() || !sites.contains(site))) {
            throw Refusals.invalid("invalid value \"" + site + "\" for --to-site: expected one of the sites " + sites
                    + ", without --to");
        }
        if (request.getAcceptUnfit() && site.isEmpty()) {
            return OperationConflicts.checkSwitchoverToUnfit(view, target);
        }
        return site.isEmpty()
                ? OperationConflicts.checkSwitchover(view, target)
                : SwitchoverPreflight.checkSite(view, site);
    }

    void failover(String to, boolean isDryRun, String requestedBy, StreamObserver<SwitchoverProgress> reply) {
        Supplier<String> requester = () -> RequestChecks.requestedBy(requestedBy);
        answer(OperatorRule.FAILOVER, Switchover.Kind.FAILOVER, isDryRun, false, requester, accept(reply), view -> {
            NodeId target = RequestChecks.requiredTarget(to, view.state());
            return FailoverPreflight.check(view, target);
        });
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }

    private void answer(
            OperatorRule rule,
            Switchover.Kind kind,
            boolean isDryRun,
            boolean acceptsSlotLoss,
            Supplier<String> requester,
            ServerCallStreamObserver<SwitchoverProgress> caller,
            Function<ClusterView, Preflight> preflight) {
        try {
            commands.requireCoordinator();
            String name = requester.get();
            ClusterView now = views.now();
            // A primary behind a flapping link must be able to hand over.
            ClusterView view = kind == Switchover.Kind.SWITCHOVER
                            && now.holder()
                                    .filter(holder -> Degradation.isLikely(now, holder))
                                    .isPresent()
                    ? now.toleratingGaps()
                    : now;
            Preflight checked = preflight.apply(view);
            if (checked instanceof Preflight.Refused refused && !isDryRun) {
                commands.recordRejection(rule, refused.reasons(), name);
            }
            Preflight.Ready ready = ready(checked);
            if (isDryRun) {
                reportDryRun(ready, view, caller);
            } else {
                Optional<ReasonFields> fields = ReasonFields.NONE
                        .with(Flag.REQUESTED)
                        .with(Flag.ACCEPTS_SLOT_LOSS, acceptsSlotLoss)
                        .in(view.state());
                begin(
                        rule,
                        new Switchover(
                                view.state().lastSwitchoverId() + 1,
                                kind,
                                ready.from(),
                                ready.to(),
                                name,
                                StoredSentences.ofSwitchover(fields, name)),
                        view,
                        caller);
            }
        } catch (RuntimeException e) {
            GrpcResponses.fail(caller, rule.subject(), e);
        }
    }

    private static Preflight.Ready ready(Preflight preflight) {
        if (preflight instanceof Preflight.Refused refused) {
            throw Refusals.refused(String.join("; ", refused.reasons()));
        }
        return (Preflight.Ready) preflight;
    }

    private static void reportDryRun(
            Preflight.Ready ready, ClusterView view, ServerCallStreamObserver<SwitchoverProgress> caller) {
        ready.findings()
                .forEach(finding -> caller.onNext(SwitchoverProgress.newBuilder()
                        .setPhase("preflight")
                        .setDetail(finding)
                        .build()));
        warn(view, caller);
        caller.onNext(SwitchoverProgress.newBuilder()
                .setPhase("finished")
                .setDetail(ready.to() + " would become primary")
                .setFinished(true)
                .setSucceeded(true)
                .setPrimary(view.primary().map(NodeId::name).orElse(""))
                .setEpoch(view.state().lastEpoch().number())
                .build());
        caller.onCompleted();
    }

    private static void warn(ClusterView view, StreamObserver<SwitchoverProgress> caller) {
        SlotProtection.warnings(view)
                .forEach(warning -> caller.onNext(SwitchoverProgress.newBuilder()
                        .setPhase("warning")
                        .setDetail(warning)
                        .build()));
    }

    private void begin(
            OperatorRule rule,
            Switchover switchover,
            ClusterView view,
            ServerCallStreamObserver<SwitchoverProgress> caller) {
        Epoch before = view.state().lastEpoch();
        SwitchoverStream stream = new SwitchoverStream(
                caller,
                new SwitchoverTracker(switchover, before),
                SwitchoverPostconditions.of(switchover, view),
                views::now,
                nanoTime,
                timing);
        CompletableFuture<ClusterState> _ = commands.runAndRecordRejection(
                        rule,
                        switchover.requestedBy(),
                        () -> commands.apply(command(switchover, view.state()), Function.identity()))
                .whenComplete((applied, failure) -> {
                    if (failure != null) {
                        GrpcResponses.fail(caller, rule.subject(), failure);
                    } else {
                        warn(view, caller);
                        stream.start(thread, accepted(switchover));
                    }
                });
    }

    private static ClusterCommand command(Switchover switchover, ClusterState state) {
        return new ClusterCommand.BeginSwitchover(
                switchover.id(),
                switchover.kind(),
                switchover.from(),
                switchover.to(),
                switchover.requestedBy(),
                state.pause().blocksLeaseChanges(),
                switchover.fields().in(state));
    }

    private static Phase accepted(Switchover switchover) {
        String from = switchover.from().map(node -> " from " + node).orElse("");
        return new Phase(
                "accepted", Wording.word(switchover.kind()) + " " + switchover.id() + from + " to " + switchover.to());
    }
}
