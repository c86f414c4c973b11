package io.quorate.agent.api.grpc;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.CheckNodeRequest;
import io.quorate.proto.v1.ClusterServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the primary what a switchover would lose. No method blocks. */
public final class LossCheck {
    private static final Logger LOG = LoggerFactory.getLogger(LossCheck.class);
    private static final Duration LIMIT = Duration.ofSeconds(8);

    private final NodeId self;
    private final Supplier<ClusterView> views;
    private final Function<NodeId, Optional<? extends Channel>> channels;
    private final Optional<SharedProbe<SwitchoverLosses>> local;

    /**
     * Creates the check.
     *
     * @param probe examines this node's server; empty on a witness
     */
    public LossCheck(
            NodeId self,
            Supplier<ClusterView> views,
            Function<NodeId, Optional<? extends Channel>> channels,
            Optional<Function<ClusterView, SwitchoverLosses>> probe) {
        this.self = self;
        this.views = views;
        this.channels = channels;
        this.local = probe.map(each -> new SharedProbe<>("check-losses", () -> each.apply(views.get())));
    }

    /**
     * Returns the primary's answer. The future never fails. A switchover away from a primary that is too slow to answer
     * must stay possible, so the standbys then show whether there are unlogged tables at all.
     */
    public CompletableFuture<SwitchoverLosses> ofPrimary() {
        ClusterView view = views.get();
        Optional<NodeId> primary = view.holder();
        if (primary.isEmpty()) {
            return CompletableFuture.completedFuture(SwitchoverLosses.NONE);
        }
        return ask(primary.get())
                .thenApply(Optional::of)
                .exceptionally(logged -> Optional.empty())
                .thenCompose(reply ->
                        reply.filter(CheckNodeReply::hasSwitchoverLosses).isPresent()
                                ? CompletableFuture.completedFuture(
                                        fromProto(reply.get().getSwitchoverLosses()))
                                : ofStandbys(view, primary.get(), reply.isEmpty()));
    }

    /** Uses the first answer of a standby. If all agents are of an earlier version, none can check the tables. */
    private CompletableFuture<SwitchoverLosses> ofStandbys(ClusterView view, NodeId primary, boolean isSilent) {
        CompletableFuture<Boolean> hasTables = new CompletableFuture<>();
        CompletableFuture<?>[] calls = view.promotableExcept(Optional.of(primary)).stream()
                .map(Member::id)
                .filter(view::streamsFromPrimary)
                .map(node -> ask(node).thenAccept(reply -> {
                    if (reply.hasSwitchoverLosses()) {
                        hasTables.complete(reply.getSwitchoverLosses().getHasUnloggedTables());
                    }
                }))
                .toArray(CompletableFuture<?>[]::new);
        CompletableFuture<Void> _ = CompletableFuture.allOf(calls).whenComplete((_, _) -> hasTables.complete(isSilent));
        String reason = "the agent of " + primary + (isSilent ? " did not answer" : " is of an earlier version");
        return hasTables.thenApply(exist -> SwitchoverLosses.unexamined(view, exist, reason));
    }

    CompletableFuture<CheckNodeReply> ofThisNode() {
        return local.map(probe -> probe.get(LIMIT)
                        .thenApply(losses -> CheckNodeReply.newBuilder()
                                .setSwitchoverLosses(toProto(losses))
                                .build()))
                .orElseGet(() -> CompletableFuture.completedFuture(CheckNodeReply.getDefaultInstance()));
    }

    private CompletableFuture<CheckNodeReply> ask(NodeId node) {
        return (node.equals(self) ? ofThisNode() : ofPeer(node)).whenComplete((_, failure) -> {
            if (failure != null) {
                LOG.atInfo()
                        .addKeyValue("node", node)
                        .log("could not determine what a switchover would lose: {}", failure.toString());
            }
        });
    }

    private CompletableFuture<CheckNodeReply> ofPeer(NodeId node) {
        CompletableFuture<CheckNodeReply> reply = new CompletableFuture<>();
        channels.apply(node)
                .ifPresentOrElse(
                        channel -> ClusterServiceGrpc.newStub(channel)
                                .withDeadlineAfter(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                                .checkNode(
                                        CheckNodeRequest.newBuilder()
                                                .setFindSwitchoverLosses(true)
                                                .build(),
                                        new Receiver(reply)),
                        () -> reply.completeExceptionally(new IllegalStateException("no connection to " + node)));
        return reply;
    }

    private static io.quorate.proto.v1.SwitchoverLosses toProto(SwitchoverLosses losses) {
        return io.quorate.proto.v1.SwitchoverLosses.newBuilder()
                .setHasUnloggedTables(losses.hasUnloggedTables())
                .setUnloggedRows(losses.unloggedRows().orElse(""))
                .addAllUnprotectedSlots(losses.unprotectedSlots())
                .build();
    }

    private static SwitchoverLosses fromProto(io.quorate.proto.v1.SwitchoverLosses losses) {
        return new SwitchoverLosses(
                losses.getHasUnloggedTables(),
                Optional.of(losses.getUnloggedRows()).filter(text -> !text.isEmpty()),
                List.copyOf(losses.getUnprotectedSlotsList()));
    }

    private record Receiver(CompletableFuture<CheckNodeReply> reply) implements StreamObserver<CheckNodeReply> {
        @Override
        public void onNext(CheckNodeReply value) {
            reply.complete(value);
        }

        @Override
        public void onError(Throwable failure) {
            reply.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {}
    }
}
