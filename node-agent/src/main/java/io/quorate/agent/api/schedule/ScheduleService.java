package io.quorate.agent.api.schedule;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.grpc.NodeChecks;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.OperatorCommands;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ScheduledOperation;
import io.quorate.proto.v1.AddScheduledRequest;
import io.quorate.proto.v1.CancelScheduledRequest;
import io.quorate.proto.v1.ScheduleEntry;
import io.quorate.proto.v1.ScheduleServiceGrpc;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Serves the calls that change the schedule, and starts the task that carries it out. */
public final class ScheduleService extends ScheduleServiceGrpc.ScheduleServiceImplBase {

    private final ScheduleCalls calls;

    private ScheduleService(ScheduleCalls calls) {
        this.calls = calls;
    }

    /** Creates the service and starts its thread. */
    public static ScheduleService start(
            Scheduler scheduler,
            NodeId self,
            ClusterLog log,
            ClusterViews views,
            Proposals proposals,
            Journal journal,
            NodeChecks checks,
            PeerChannels channels,
            Supplier<CompletableFuture<? extends ActionResult<?>>> restart) {
        Surveys surveys = new Surveys(self, checks.calls(), channels);
        Supplier<CompletableFuture<Survey>> withLosses = () -> checks.losses()
                .ofPrimary()
                .thenCompose(found -> surveys.take().thenApply(survey -> survey.with(found)));
        Supplier<CompletableFuture<Survey>> beforeStep =
                () -> isSwitchoverNext(log.applied().state())
                        ? checks.fitness().ofStandbys(Optional.empty()).thenCompose(checked -> withLosses.get())
                        : surveys.take()
                                .thenCompose(survey -> isPlanDue(log.applied().state(), survey)
                                        ? withLosses.get()
                                        : CompletableFuture.completedFuture(survey));
        ScheduleRunner runner =
                new ScheduleRunner(self, views, proposals, journal, beforeStep, restart, System::nanoTime);
        scheduler.start(Task.SCHEDULE, () -> {
            runner.run();
            return log.applied().state().schedule().unfinished().isEmpty();
        });
        return new ScheduleService(new ScheduleCalls(views, new OperatorCommands(log, journal), withLosses));
    }

    private static boolean isPlanDue(ClusterState state, Survey survey) {
        long nowMs = survey.timeMs(state.members().size()).orElse(Long.MIN_VALUE);
        return state.schedule().unfinished().stream()
                .anyMatch(each -> each.phase() == ScheduledOperation.Phase.PENDING
                        && each.request().atMs() <= nowMs);
    }

    private static boolean isSwitchoverNext(ClusterState state) {
        return state.schedule()
                .running()
                .filter(running -> running.phase() == ScheduledOperation.Phase.READY
                        && running.step().isSwitchover())
                .isPresent();
    }

    @Override
    public void addScheduled(AddScheduledRequest request, StreamObserver<ScheduleEntry> reply) {
        GrpcResponses.send(
                reply,
                "AddScheduled",
                CompletableFuture.completedFuture(request).thenCompose(calls::add));
    }

    @Override
    public void cancelScheduled(CancelScheduledRequest request, StreamObserver<ScheduleEntry> reply) {
        GrpcResponses.send(
                reply,
                "CancelScheduled",
                CompletableFuture.completedFuture(request).thenCompose(calls::cancel));
    }
}
