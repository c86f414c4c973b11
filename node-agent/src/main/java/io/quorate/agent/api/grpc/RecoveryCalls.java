package io.quorate.agent.api.grpc;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrder;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrders;
import io.quorate.agent.feature.quorumrecovery.RecoveryPlan;
import io.quorate.agent.feature.quorumrecovery.RecoveryRefusal;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.PlanRecoveryReply;
import io.quorate.proto.v1.PlanRecoveryRequest;
import io.quorate.proto.v1.TakeRecoveryOrderReply;
import io.quorate.proto.v1.TakeRecoveryOrderRequest;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the quorum recovery calls on a surviving node whose agent is running. The calls access this node's disk on
 * the calling thread, one at a time, and are rejected while there is a Raft leader.
 */
public final class RecoveryCalls {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveryCalls.class);

    private final NodeId self;
    private final ClusterLog log;
    private final RecoveryOrders work;
    private final int recovery;
    private final BooleanSupplier killServer;
    private final Consumer<String> fence;

    /**
     * Creates the handler for this node.
     *
     * @param recovery the number of the quorum recovery that created this agent's Raft group; 0 for the group created
     *     at bootstrap
     * @param killServer kills PostgreSQL and keeps it down for as long as this agent runs; returns false if a process
     *     may remain
     * @param fence kills PostgreSQL and makes the agent exit, so that its service manager restarts it
     */
    public RecoveryCalls(
            NodeId self,
            ClusterLog log,
            RecoveryOrders work,
            int recovery,
            BooleanSupplier killServer,
            Consumer<String> fence) {
        this.self = self;
        this.log = log;
        this.work = work;
        this.recovery = recovery;
        this.killServer = killServer;
        this.fence = fence;
    }

    /**
     * Returns a recovery plan for the lost members: the plan that this node has already accepted but not started, or a
     * new one.
     *
     * @throws StatusRuntimeException if the request is rejected
     */
    synchronized PlanRecoveryReply plan(PlanRecoveryRequest request) {
        requireNoLeader();
        Set<NodeId> lost = nodes(request.getLostList());
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        try {
            Optional<RecoveryOrder> accepted = work.pendingOrder(lost);
            RecoveryOrder order = accepted.isPresent() ? accepted.get() : work.create(lost, requestedBy);
            return PlanRecoveryReply.newBuilder()
                    .setOrder(order.text())
                    .setLogTerm(order.command().logTerm())
                    .setLogIndex(order.command().logIndex())
                    .addAllPlan(new RecoveryPlan(order, self).lines())
                    .setRecovery(order.number())
                    .addAllSurvivors(new TreeSet<>(order.survivors())
                            .stream().map(NodeId::name).toList())
                    .setAlreadyTaken(accepted.isPresent())
                    .build();
        } catch (RecoveryRefusal refusal) {
            throw Refusals.refused(String.valueOf(refusal.getMessage()));
        }
    }

    void accept(TakeRecoveryOrderRequest request, StreamObserver<TakeRecoveryOrderReply> reply) {
        RecoveryOrder order;
        try {
            order = accepted(request);
        } catch (RuntimeException refused) {
            GrpcResponses.fail(reply, "TakeRecoveryOrder", refused);
            return;
        }
        GrpcResponses.sendThen(reply, TakeRecoveryOrderReply.getDefaultInstance(), () -> exitForRecovery(order));
    }

    private synchronized RecoveryOrder accepted(TakeRecoveryOrderRequest request) {
        requireNoLeader();
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        try {
            RecoveryOrder order = RecoveryOrder.parse(request.getOrder());
            work.check(order);
            killServerThenAccept(order);
            LOG.atWarn()
                    .addKeyValue("node", self)
                    .addKeyValue("recovery", order.number())
                    .addKeyValue("survivors", order.survivors())
                    .log("accepted a quorum recovery plan requested by {}", requestedBy);
            return order;
        } catch (RecoveryRefusal refusal) {
            throw Refusals.refused(String.valueOf(refusal.getMessage()));
        }
    }

    /**
     * Kills PostgreSQL and then stores the recovery plan. A lease holder could otherwise write until its lease expires,
     * or indefinitely while the cluster is paused, and the new Raft group does not wait for that. An agent that has
     * killed its server makes no more decisions, so it exits even if the plan cannot be stored.
     */
    private void killServerThenAccept(RecoveryOrder order) throws RecoveryRefusal {
        if (order.number() <= recovery) {
            work.accept(order);
            return;
        }
        boolean isKilled = killServer.getAsBoolean();
        try {
            if (!isKilled) {
                throw new RecoveryRefusal("could not kill PostgreSQL on " + self
                        + ": stop the server manually, then submit the recovery plan again");
            }
            work.accept(order);
        } catch (RecoveryRefusal | RuntimeException failed) {
            fence.accept("could not accept the quorum recovery plan: " + failed.getMessage());
            throw failed;
        }
    }

    /**
     * Makes the agent exit so that its next start executes the plan. An agent that already runs in the plan's Raft
     * group has executed it and keeps running.
     */
    private void exitForRecovery(RecoveryOrder order) {
        if (order.number() > recovery) {
            fence.accept("the next start of the agent will perform quorum recovery " + order.number());
        }
    }

    private void requireNoLeader() {
        Optional<NodeId> leader = log.leadership().leader();
        if (leader.isPresent()) {
            String found = leader.get().equals(self)
                    ? "this node is the Raft leader"
                    : "this node still follows Raft leader " + leader.get();
            throw Refusals.refused(found + ": the cluster has a quorum, so no recovery is needed");
        }
    }

    private static Set<NodeId> nodes(Collection<String> names) {
        Set<NodeId> nodes = new TreeSet<>();
        for (String name : names) {
            try {
                nodes.add(new NodeId(name));
            } catch (IllegalArgumentException e) {
                throw Refusals.invalid("invalid list of lost nodes: " + e.getMessage());
            }
        }
        return nodes;
    }
}
