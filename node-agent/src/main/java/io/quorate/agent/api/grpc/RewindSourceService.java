package io.quorate.agent.api.grpc;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.core.observation.RelationPath;
import io.quorate.agent.network.peer.PeerChannels;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.os.NamedPool;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.rejoin.RemovalEvidence;
import io.quorate.agent.postgres.rejoin.SourceAgent;
import io.quorate.agent.postgres.rejoin.SourceAgent.Question;
import io.quorate.agent.postgres.rejoin.SourceAgent.Verdict;
import io.quorate.agent.postgres.rejoin.UndecidedRelations;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import io.quorate.proto.v1.ExplainGapsReply;
import io.quorate.proto.v1.ExplainGapsRequest;
import io.quorate.proto.v1.GapVerdict;
import io.quorate.proto.v1.RelationGap;
import io.quorate.proto.v1.RewindSourceServiceGrpc;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries the questions of {@link SourceAgent} between the agents, in both directions. The answers are computed on their
 * own threads, because the API threads also forward lease renewals.
 */
public final class RewindSourceService extends RewindSourceServiceGrpc.RewindSourceServiceImplBase
        implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RewindSourceService.class);
    private static final Duration CATALOG_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration WAL_TIMEOUT = Duration.ofMinutes(10);

    private final Optional<LocalPostgresServer> server;
    private final PeerChannels channels;
    private final NamedPool answers = new NamedPool("rewind-source", 2);
    private final Optional<TaskRunner> decisions;

    /**
     * Creates the service, and lets the server's rewinds ask the other agents.
     *
     * @param server empty on a witness
     */
    public RewindSourceService(Scheduler scheduler, Optional<LocalPostgresServer> server, PeerChannels channels) {
        this.server = server;
        this.channels = channels;
        this.decisions = server.map(local -> {
            UndecidedRelations undecided = local.undecidedRelations();
            TaskRunner task = new TaskRunner(Task.RETAINED_RELATIONS, undecided::decide);
            undecided.askThrough(this::ask);
            undecided.onQuestion(task::runSoon);
            scheduler.start(task);
            return task;
        });
    }

    private Optional<List<Verdict>> ask(NodeId source, Question question) throws InterruptedException {
        ExplainGapsRequest.Builder request = ExplainGapsRequest.newBuilder()
                .setSystemIdentifier(question.system())
                .setForkLsn(question.fork().value());
        question.gaps()
                .forEach(gap ->
                        request.addGapsBuilder().setPath(gap.path().text()).setOffset(gap.offset()));
        question.walEnd()
                .ifPresent(end -> request.setWalEndTimeline((int) end.timeline().number())
                        .setWalEndLsn(end.lsn().value()));
        Duration timeout = question.walEnd().isPresent() ? WAL_TIMEOUT : CATALOG_TIMEOUT;
        try {
            return channels.channel(source)
                    .map(channel -> RewindSourceServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                            .explainGaps(request.build()))
                    .map(reply -> reply.getVerdictsList().stream()
                            .map(RewindSourceService::decode)
                            .toList());
        } catch (StatusRuntimeException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            LOG.atDebug().log("could not ask {} why it lacks relation data: {}", source, e.getMessage());
            return Optional.empty();
        }
    }

    @Override
    public void explainGaps(ExplainGapsRequest request, StreamObserver<ExplainGapsReply> reply) {
        Context call = Context.current();
        GrpcResponses.send(
                reply, "ExplainGaps", CompletableFuture.supplyAsync(() -> answer(request, call), answers.executor()));
    }

    private ExplainGapsReply answer(ExplainGapsRequest request, Context call) {
        if (call.isCancelled()) {
            throw Status.CANCELLED.asRuntimeException();
        }
        ServerContext context =
                server.orElseThrow(() -> Refusals.refused(Refusals.NO_SERVER)).context();
        try {
            ExplainGapsReply.Builder reply = ExplainGapsReply.newBuilder();
            new RemovalEvidence(context)
                    .answer(decode(request, context.settings().node()))
                    .forEach(verdict -> reply.addVerdicts(encode(verdict)));
            return reply.build();
        } catch (IOException | OperationFailed e) {
            LOG.atInfo().log("could not determine for a rewind why relation data is missing: {}", e.toString());
            throw Refusals.refused("could not determine why relation data is missing: " + FailureText.of(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Status.UNAVAILABLE.withDescription("the agent is stopping").asRuntimeException();
        }
    }

    private static Question decode(ExplainGapsRequest request, NodeId self) {
        if (request.getGapsCount() > SourceAgent.MAX_GAPS) {
            throw Refusals.invalid(
                    "invalid number " + request.getGapsCount() + " of gaps: expected at most " + SourceAgent.MAX_GAPS);
        }
        Lsn fork = new Lsn(request.getForkLsn());
        List<MissingData> gaps = new ArrayList<>();
        for (RelationGap gap : request.getGapsList()) {
            RelationPath path = RelationPath.parse(gap.getPath())
                    .orElseThrow(() -> Refusals.invalid(
                            "invalid value \"" + gap.getPath() + "\" for path: expected the path of a relation file"));
            gaps.add(new MissingData(self, path, gap.getOffset(), fork));
        }
        Optional<WalPosition> end = Optional.of(Integer.toUnsignedLong(request.getWalEndTimeline()))
                .filter(timeline -> timeline != 0)
                .map(timeline -> new WalPosition(new Timeline(timeline), new Lsn(request.getWalEndLsn())));
        return new Question(request.getSystemIdentifier(), gaps, fork, end);
    }

    private static GapVerdict encode(Verdict verdict) {
        return switch (verdict) {
            case REMOVED -> GapVerdict.GAP_VERDICT_REMOVED;
            case NOT_REMOVED -> GapVerdict.GAP_VERDICT_NOT_REMOVED;
            case UNKNOWN -> GapVerdict.GAP_VERDICT_UNSPECIFIED;
        };
    }

    private static Verdict decode(GapVerdict verdict) {
        return switch (verdict) {
            case GAP_VERDICT_REMOVED -> Verdict.REMOVED;
            case GAP_VERDICT_NOT_REMOVED -> Verdict.NOT_REMOVED;
            case GAP_VERDICT_UNSPECIFIED, UNRECOGNIZED -> Verdict.UNKNOWN;
        };
    }

    @Override
    public void close() {
        decisions.ifPresent(TaskRunner::close);
        answers.close();
    }
}
