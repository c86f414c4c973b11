package io.quorate.agent.api.grpc;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.decision.Unfitness;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.CheckNodeRequest;
import io.quorate.proto.v1.ClusterServiceGrpc;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the standbys visit their databases before a switchover. The result arrives with their status reports. A node that does not
 * finish in time keeps its earlier result, so the futures never fail.
 */
public final class FitnessRecheck {
    private static final Logger LOG = LoggerFactory.getLogger(FitnessRecheck.class);
    private static final Duration VISITS = Duration.ofSeconds(2);

    /** Includes the time that the primary needs to check a new defect on its own host. */
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final NodeId self;
    private final Supplier<ClusterView> views;
    private final Function<NodeId, Optional<? extends Channel>> channels;
    private final Optional<SharedProbe<Boolean>> local;

    /** Visits the databases of this node's server. */
    @FunctionalInterface
    public interface Visits {
        Fitness run(Duration limit) throws InterruptedException;
    }

    /**
     * Creates the check.
     *
     * @param visits empty on a witness
     */
    public FitnessRecheck(
            NodeId self,
            Supplier<ClusterView> views,
            Function<NodeId, Optional<? extends Channel>> channels,
            Optional<Visits> visits) {
        this.self = self;
        this.views = views;
        this.channels = channels;
        this.local = visits.map(each -> new SharedProbe<>("check-fitness", () -> visit(each)));
    }

    /** Checks the given standby, or every standby that could be chosen. */
    public CompletableFuture<Void> ofStandbys(Optional<NodeId> target) {
        ClusterView view = views.get();
        return CompletableFuture.allOf(view.promotableExcept(view.holder()).stream()
                .map(Member::id)
                .filter(node -> target.orElse(node).equals(node) && view.streamsFromPrimary(node))
                .map(node -> node.equals(self) ? ofThisNode() : ofPeer(node))
                .toArray(CompletableFuture<?>[]::new));
    }

    CompletableFuture<Boolean> ofThisNode() {
        return local.map(probe -> probe.get(LIMIT).exceptionally(failure -> giveUp(self, failure)))
                .orElseGet(() -> CompletableFuture.completedFuture(true));
    }

    /** Returns true once this node has reported the result, and other nodes have compared each defect with their own host. */
    private boolean visit(Visits visits) throws InterruptedException {
        Deadline deadline = Deadline.in(LIMIT);
        Fitness found = visits.run(VISITS);
        return deadline.poll(POLL_INTERVAL, () -> isSettled(found));
    }

    private boolean isSettled(Fitness found) {
        Unfitness unfitness = Unfitness.in(views.get());
        Fitness reported = unfitness.of(self);
        boolean isReported = found.platform().equals(reported.platform())
                && found.defects().stream().allMatch(defect -> reported.has(defect.key()))
                && reported.defects().stream().allMatch(defect -> found.has(defect.key()));
        return isReported && unfitness.isDecided(self);
    }

    private CompletableFuture<Boolean> ofPeer(NodeId node) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        channels.apply(node)
                .ifPresentOrElse(
                        channel -> ClusterServiceGrpc.newStub(channel)
                                .withDeadlineAfter(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                                .checkNode(
                                        CheckNodeRequest.newBuilder()
                                                .setRecheckFitness(true)
                                                .build(),
                                        new Receiver(node, done)),
                        () -> done.complete(false));
        return done;
    }

    private static boolean giveUp(NodeId node, Throwable failure) {
        LOG.atInfo()
                .addKeyValue("node", node)
                .log("could not check the node's fitness before the switchover: {}", failure.toString());
        return false;
    }

    private record Receiver(NodeId node, CompletableFuture<Boolean> done) implements StreamObserver<CheckNodeReply> {
        @Override
        public void onNext(CheckNodeReply reply) {}

        @Override
        public void onError(Throwable failure) {
            done.complete(giveUp(node, failure));
        }

        @Override
        public void onCompleted() {
            done.complete(true);
        }
    }
}
