package io.quorate.agent.app.cli;

import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.quorate.agent.api.grpc.ApiServer;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.feature.quorumrecovery.RecoveryFiles;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrder;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrders;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.command.ClusterCommand.RecoverCluster;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.ports.FreePorts;
import io.quorate.consensus.statemachine.QuorumRecovery;
import io.quorate.proto.v1.PeerServiceGrpc;
import io.quorate.proto.v1.ProbeReply;
import io.quorate.proto.v1.ProbeRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the command on node-b, which has accepted an order with new addresses for all nodes and has not started since. */
class RecoverQuorumCommandTest {
    @TempDir
    Path root;

    private final StringWriter output = new StringWriter();
    private final Member a = moved(NODE_A);
    private final Member b = moved(NODE_B);
    private final Member c = moved(NODE_C);

    private static Member moved(NodeId node) {
        return ClusterStates.data(node).movedTo(freeAddress(), freeAddress(), freeAddress());
    }

    private static String freeAddress() {
        return "127.0.0.1:" + FreePorts.next();
    }

    @BeforeEach
    void acceptFirstOrder() throws IOException {
        String peers = Stream.of(a, b, c)
                .map(member -> "{name: " + member.id() + ", raft: '" + member.raftAddress() + "', api: '"
                        + member.apiAddress() + "', postgres: '" + member.postgresAddress() + "'}")
                .collect(Collectors.joining(", "));
        Files.writeString(file(), """
                cluster: orders
                node: node-b
                transport: plaintext
                state_directory: ROOT/state
                raft_directory: ROOT/raft
                secrets_directory: ROOT/secrets
                postgres: {data: ROOT/data, binaries: ROOT/bin}
                peers: [PEERS]
                """.replace("PEERS", peers).replace("ROOT", root.toString()));
        ClusterState last = ClusterStates.quorum(ClusterStates.healthy())
                .change()
                .formatVersion(ClusterState.FORMAT_VERSION)
                .build();
        ClusterState state = QuorumRecovery.recovered(last, Set.of(), Map.of(NODE_A, a, NODE_B, b, NODE_C, c), "ops");
        files().writeOrder(new RecoveryOrder(new RecoverCluster(state, "ops", 4, 1234)));
    }

    @Test
    void a_node_can_be_declared_lost_after_the_order_was_accepted() throws IOException {
        assertThat(run("--move", "node-b=127.0.0.1", "--lost", "node-a", "--confirm", "orders"))
                .as("%s", output)
                .isZero();

        assertThat(accepted().number()).isEqualTo(2);
        assertThat(accepted().survivors()).containsExactly(NODE_B, NODE_C);
    }

    @Test
    void a_node_that_never_joined_the_new_group_is_not_ahead_of_the_nodes_that_did() throws Exception {
        RecoveryOrders work =
                new RecoveryOrders(ConfigFile.read(file(), Map.of()).config());
        ClusterState next = QuorumRecovery.recovered(accepted().command().state(), Set.of(NODE_A, NODE_C), "ops");
        Path order = Files.writeString(
                root.resolve("order"), new RecoveryOrder(new RecoverCluster(next, "ops", 1, 20)).text());

        assertThat(run("--order", order.toString())).as("%s", output).isZero();
        assertThat(work.create(Set.of(NODE_A, NODE_C), "ops").command().logTerm())
                .isZero();
    }

    @Test
    void new_addresses_are_refused_while_another_agent_is_running() throws Exception {
        String[] move = {"--move", "node-c=127.0.0.2", "--confirm", "orders"};

        assertThat(runWhileAgentResponds(a, "orders", move)).as("%s", output).isNotZero();
        assertThat(output.toString()).contains("still running on node-a", "clusterctl member move");
        assertThat(accepted().number()).isEqualTo(1);

        assertThat(runWhileAgentResponds(a, "another-cluster", move))
                .as("%s", output)
                .isZero();
        assertThat(accepted().number()).isEqualTo(2);
        assertThat(output.toString()).contains("Start the agent on node-b after all survivors have accepted the plan.");
    }

    private int runWhileAgentResponds(Member member, String cluster, String... arguments) throws Exception {
        PeerServiceGrpc.PeerServiceImplBase service = new PeerServiceGrpc.PeerServiceImplBase() {
            @Override
            public void probe(ProbeRequest request, StreamObserver<ProbeReply> reply) {
                reply.onNext(ProbeReply.newBuilder()
                        .setCluster(cluster)
                        .setNode(member.id().name())
                        .setInitialised(true)
                        .build());
                reply.onCompleted();
            }
        };
        ApiServer agent = ApiServer.start(
                Address.parse(member.apiAddress()).toSocketAddress(),
                "listen.api",
                List.of(service),
                AgentTransport.plaintext());
        try {
            return run(arguments);
        } finally {
            agent.close();
        }
    }

    private int run(String... arguments) {
        PrintWriter writer = new PrintWriter(output, true);
        DataDirectoryOperations data = new UnusedDataDirectoryWork() {
            @Override
            public boolean killServer(AgentConfig config) {
                return true;
            }
        };
        Map<String, String> environment = Map.of("QUORATE_CONFIG", file().toString());
        return new AgentCli((source, isBootstrap, timeout) -> 0, data, environment, config -> List.of(), writer, writer)
                .run(Stream.concat(Stream.of("recover-quorum"), Stream.of(arguments))
                        .toArray(String[]::new));
    }

    private Path file() {
        return root.resolve("agent.yaml");
    }

    private RecoveryFiles files() {
        return new RecoveryFiles(root.resolve("state"));
    }

    private RecoveryOrder accepted() throws IOException {
        return files().readOrder().orElseThrow();
    }
}
