package io.quorate.agent.api.grpc;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.WITNESS;
import static io.quorate.consensus.model.ClusterStates.data;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.witness;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.agent.config.AgentConfig.Directories;
import io.quorate.agent.feature.quorumrecovery.RecoveryFiles;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrder;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrders;
import io.quorate.consensus.command.ClusterCommand.RecoverCluster;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.statemachine.QuorumRecovery;
import io.quorate.proto.v1.PlanRecoveryReply;
import io.quorate.proto.v1.PlanRecoveryRequest;
import io.quorate.proto.v1.TakeRecoveryOrderReply;
import io.quorate.proto.v1.TakeRecoveryOrderRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests remote quorum recovery requests to the running agent of the survivor node-b. */
class RecoveryServiceTest {
    @TempDir
    Path root;

    private final List<String> fenced = new CopyOnWriteArrayList<>();

    /** Records, for each time that PostgreSQL was killed, whether a recovery order was already stored. */
    private final List<Boolean> killed = new CopyOnWriteArrayList<>();

    private ApiFixture agent = new ApiFixture(NODE_B, StreamTiming.DEFAULT);

    @BeforeEach
    void aSurvivorOfTheFirstGroup() {
        runInGroup(0);
    }

    @AfterEach
    void close() {
        agent.close();
    }

    private void runInGroup(int recovery) {
        agent.close();
        agent = new ApiFixture(
                NODE_B,
                StreamTiming.DEFAULT,
                log -> new RecoveryCalls(
                        NODE_B, log, work(), recovery, () -> killed.add(hasOrder()) && canBeKilled, fenced::add));
    }

    private RecoveryOrders work() {
        return new RecoveryOrders(
                "orders",
                NODE_B,
                new Directories(
                        root.resolve("state"), root.resolve("raft"), root.resolve("secrets"), root.resolve("lease")));
    }

    private boolean canBeKilled = true;

    private boolean hasOrder() {
        return Files.exists(root.resolve("state/recovery-order"));
    }

    private RecoveryFiles files() {
        return new RecoveryFiles(root.resolve("state"));
    }

    /** Returns a recovery order for all nodes except the given lost ones. */
    private static RecoveryOrder orderWithout(NodeId... lost) {
        return new RecoveryOrder(
                new RecoverCluster(QuorumRecovery.recovered(quorum(expired()), Set.of(lost), "ops"), "ops", 4, 1234));
    }

    private PlanRecoveryReply plan(String... lost) {
        return agent.call()
                .planRecovery(PlanRecoveryRequest.newBuilder()
                        .addAllLost(List.of(lost))
                        .setRequestedBy("anna")
                        .build());
    }

    private TakeRecoveryOrderReply sendOrder(String order) {
        return agent.call()
                .takeRecoveryOrder(TakeRecoveryOrderRequest.newBuilder()
                        .setOrder(order)
                        .setRequestedBy("anna")
                        .build());
    }

    private void awaitFenced(int times) {
        await().alias("times fenced: " + times)
                .atMost(ApiFixture.TIMEOUT)
                .pollInterval(ApiFixture.POLL)
                .untilAsserted(() -> assertThat(fenced).hasSize(times));
    }

    @Test
    void an_order_is_stored_before_the_response_and_the_agent_exits_after_it() throws IOException {
        RecoveryOrder order = orderWithout(NODE_A, NODE_C);

        sendOrder(order.text());

        assertThat(files().readOrder()).contains(order);
        awaitFenced(1);
        assertThat(fenced).containsExactly("the next start of the agent will perform quorum recovery 1");
    }

    @Test
    void the_same_order_is_accepted_again() {
        String order = orderWithout(NODE_A, NODE_C).text();

        sendOrder(order);
        sendOrder(order);

        awaitFenced(2);
    }

    @Test
    void an_agent_that_has_applied_the_order_keeps_running() {
        String order = orderWithout(NODE_A, NODE_C).text();
        sendOrder(order);
        awaitFenced(1);
        runInGroup(1);

        sendOrder(order);
        // This call follows the first response on the same connection, so the agent would have exited by now if it were
        // going to.
        sendOrder(order);

        assertThat(fenced).hasSize(1);
    }

    @Test
    void recovery_is_refused_while_there_is_a_leader() throws IOException {
        agent.log.ledBy(NODE_C);

        assertRefused(() -> plan("node-a"), "this node still follows Raft leader node-c: the cluster has a quorum");
        assertRefused(
                () -> sendOrder(orderWithout(NODE_A, NODE_C).text()), "this node still follows Raft leader node-c");
        agent.log.leading(NODE_B);
        assertRefused(() -> plan("node-a"), "this node is the Raft leader: the cluster has a quorum");
        assertThat(files().readOrder()).isEmpty();
        assertThat(fenced).isEmpty();
    }

    @Test
    void what_cannot_be_recovered_is_refused_with_its_reason() throws IOException {
        assertRefused(() -> plan("node-a", "node-c"), "this node's Raft log does not contain a cluster");
        assertRefused(() -> plan("node-b"), "cannot declare node-b lost: it is the local node");
        assertRefused(() -> sendOrder("half an order"), "the recovery order is incomplete");
        assertRefused(() -> sendOrder(orderWithout(NODE_A, NODE_B).text()), "node-b is treated as lost");
        assertThat(failure(() -> plan("Node A")).getStatus())
                .matches(status -> status.getCode() == Status.Code.INVALID_ARGUMENT)
                .asString()
                .contains("invalid list of lost nodes: ");
        assertThat(files().readOrder()).isEmpty();
        assertThat(fenced).isEmpty();
    }

    @Test
    void a_plan_returns_the_accepted_order_until_its_group_has_started() {
        RecoveryOrder order = orderWithout(NODE_A, NODE_C);
        sendOrder(order.text());

        PlanRecoveryReply reply = plan("node-a", "node-c");

        assertThat(reply.getAlreadyTaken()).isTrue();
        assertThat(reply.getOrder()).isEqualTo(order.text());
        assertThat(reply.getRecovery()).isEqualTo(1);
        assertThat(reply.getSurvivorsList()).containsExactly("node-b");
        assertThat(reply.getLogTerm()).isEqualTo(4);
        assertThat(reply.getLogIndex()).isEqualTo(1234);
        assertThat(String.join("\n", reply.getPlanList()))
                .contains("recovery 1 of cluster orders, as seen from node-b");
    }

    @Test
    void a_survivor_of_a_group_that_has_not_begun_can_be_lost_too() {
        ClusterState four = quorum(expired())
                .change()
                .members(List.of(data(NODE_A), data(NODE_B), data(NODE_C), witness(WITNESS)))
                .build();
        sendOrder(new RecoveryOrder(new RecoverCluster(
                        QuorumRecovery.recovered(four, Set.of(NODE_A, WITNESS), "ops"), "ops", 4, 1234))
                .text());

        PlanRecoveryReply reply = plan("node-c");

        assertThat(reply.getAlreadyTaken()).isFalse();
        assertThat(reply.getRecovery()).isEqualTo(2);
        assertThat(reply.getSurvivorsList()).containsExactly("node-b");
    }

    private static void assertRefused(ThrowingCallable call, String reason) {
        StatusRuntimeException failure = failure(call);
        assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
        assertThat(failure.getStatus().getDescription()).contains(reason);
    }

    private static StatusRuntimeException failure(ThrowingCallable call) {
        return catchThrowableOfType(StatusRuntimeException.class, call);
    }

    @Test
    void the_server_is_killed_before_an_order_is_accepted_but_not_for_a_refused_one() {
        RecoveryOrder order = orderWithout(NODE_A, NODE_C);
        assertThatThrownBy(() -> sendOrder(orderWithout(NODE_A, NODE_B).text()))
                .hasMessageContaining("is treated as lost");
        assertThat(killed).isEmpty();

        sendOrder(order.text());

        assertThat(killed).containsExactly(false);
        assertThat(hasOrder()).isTrue();
    }

    @Test
    void an_agent_that_cannot_store_the_order_still_exits_because_it_has_killed_its_server() throws IOException {
        Files.createDirectories(root.resolve("state/recovery-order.next/in-the-way"));

        assertThatThrownBy(() -> sendOrder(orderWithout(NODE_A, NODE_C).text()))
                .isInstanceOf(StatusRuntimeException.class);

        assertThat(killed).containsExactly(false);
        assertThat(fenced).hasSize(1);
    }

    @Test
    void a_survivor_whose_server_cannot_be_killed_accepts_no_order_and_exits() {
        canBeKilled = false;

        assertThatThrownBy(() -> sendOrder(orderWithout(NODE_A, NODE_C).text()))
                .hasMessageContaining("could not kill PostgreSQL");

        assertThat(hasOrder()).isFalse();
        assertThat(fenced).hasSize(1);
    }
}
