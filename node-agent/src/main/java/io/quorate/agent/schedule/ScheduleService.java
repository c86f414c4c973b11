package io.quorate.agent.schedule;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.CheckCalls;
import io.quorate.agent.events.Journal;
import io.quorate.agent.os.PeriodicTask;
import io.quorate.agent.peer.PeerChannels;
import io.quorate.agent.postgres.ActionResult;
import io.quorate.agent.rpc.ClusterViews;
import io.quorate.agent.rpc.GrpcResponses;
import io.quorate.agent.rpc.OperatorCommands;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.AddScheduledRequest;
import io.quorate.proto.v1.CancelScheduledRequest;
import io.quorate.proto.v1.ScheduleEntry;
import io.quorate.proto.v1.ScheduleServiceGrpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the calls that change the schedule, and owns the thread that carries it out. */
public final class ScheduleService extends ScheduleServiceGrpc.ScheduleServiceImplBase implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ScheduleService.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final ScheduleCalls calls;
    private final PeriodicTask task;

    private ScheduleService(ScheduleCalls calls, PeriodicTask task) {
        this.calls = calls;
        this.task = task;
    }

    /** Creates the service and starts its thread. */
    public static ScheduleService start(
            NodeId self,
            ClusterLog log,
            ClusterViews views,
            Proposals proposals,
            Journal journal,
            CheckCalls checks,
            PeerChannels channels,
            Supplier<CompletableFuture<? extends ActionResult<?>>> restart) {
        Surveys surveys = new Surveys(self, checks, channels);
        ScheduleRunner runner =
                new ScheduleRunner(self, views, proposals, journal, surveys::take, restart, System::nanoTime);
        PeriodicTask task = PeriodicTask.of(
                "schedule",
                runner::run,
                e -> LOG.atError().setCause(e).log("could not process the scheduled operations, will retry"));
        task.start(INTERVAL, INTERVAL);
        return new ScheduleService(new ScheduleCalls(views, new OperatorCommands(log, journal), surveys::take), task);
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

    @Override
    public void close() {
        task.close();
    }
}
