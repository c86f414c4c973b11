package io.quorate.agent.api.grpc;

import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.quorate.agent.app.bootstrap.JoinClient;
import io.quorate.agent.app.bootstrap.JoinOffer;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.SecretFiles;
import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.agent.network.transport.JoinTokenTransport;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.ClientCertificateFile;
import io.quorate.agent.pki.JoinToken;
import io.quorate.agent.pki.MemberIncarnation;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.AddMemberRequest;
import io.quorate.proto.v1.ClusterServiceGrpc;
import io.quorate.proto.v1.InviteMemberReply;
import io.quorate.proto.v1.InviteMemberRequest;
import io.quorate.proto.v1.JoinReply;
import io.quorate.proto.v1.JoinRequest;
import java.io.File;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which callers receive the secrets of a running cluster, with real certificates and real sockets. */
class JoinWithTokenTest {
    private static final String CLUSTER = "orders";
    private static final Member D =
            new Member(new NodeId("node-d"), MemberKind.DATA, "d:7400", "d:7401", "d:5432", 50, 2);

    @TempDir
    private Path secrets;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private ApiFixture agent = new ApiFixture(C, StreamTiming.DEFAULT);

    @BeforeEach
    void coordinate() throws Exception {
        assertThat(CertificateAuthority.create(secrets)).hasSize(2);
        for (String name : SecretFiles.NAMES) {
            Files.writeString(secrets.resolve(name), "secret of " + name);
        }
        agent.close();
        agent = new ApiFixture(
                C,
                StreamTiming.DEFAULT,
                log -> ApiFixture.withoutRecovery(C, log),
                new JoinProvisioner(
                        CLUSTER,
                        C,
                        secrets,
                        Map.of("durability", "strict", "listen.http", "0.0.0.0:8008"),
                        Set.of(D.id()),
                        "",
                        InstantSource.system()),
                AgentTransport.tls(identity(C.name()), C.name(), true, () -> false));
        agent.setCluster(healthy().with(D));
        agent.log.leading(C).answering(command -> new ProposalOutcome.Applied(9));
    }

    @AfterEach
    void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        agent.close();
    }

    private NodeIdentity identity(String node) throws Exception {
        return NodeIdentity.open(
                CertificateAuthority.read(secrets),
                CLUSTER,
                node,
                List.of("node.orders.quorate"),
                secrets.resolve(node));
    }

    private ClusterServiceGrpc.ClusterServiceBlockingStub call(UnaryOperator<NettyChannelBuilder> transport) {
        ManagedChannel channel = transport
                .apply(NettyChannelBuilder.forAddress("127.0.0.1", agent.port()))
                .build();
        channels.add(channel);
        return ClusterServiceGrpc.newBlockingStub(channel);
    }

    private JoinReply join(JoinToken joinToken, String node) {
        return call(new JoinTokenTransport(joinToken)::dial)
                .join(JoinRequest.newBuilder().setNode(node).build());
    }

    private JoinToken joinToken(String node) throws Exception {
        return joinToken(node, new MemberIncarnation(D.raftIncarnation(), 0));
    }

    private JoinToken joinToken(String node, MemberIncarnation incarnation) throws Exception {
        return CertificateAuthority.read(secrets)
                .createJoinToken(CLUSTER, new NodeId(node), incarnation, Instant.now());
    }

    @Test
    void a_join_token_yields_the_secrets_once_for_its_own_node_and_records_an_event() throws Exception {
        JoinReply reply = join(joinToken("node-d"), "node-a");

        assertThat(reply.getMember().getName())
                .as("regardless of the requested node name")
                .isEqualTo("node-d");
        assertThat(reply.getEquipment().getCluster()).isEqualTo(CLUSTER);
        assertThat(reply.getEquipment().getSettingsMap())
                .as("the durability in the file has no effect in a running cluster")
                .isEqualTo(Map.of("listen.http", "0.0.0.0:8008"));
        assertThat(reply.getEquipment().getNode()).isEqualTo(C.name());
        assertThat(reply.getEquipment().getNotLoadBalancedList()).containsExactly("node-d");
        assertThat(reply.getEquipment().getMembersCount()).isEqualTo(4);
        assertThat(reply.getEquipment().getSecretsMap())
                .containsOnlyKeys("authority.pem", "authority.key", "replication.password", "application.password");
        assertThat(agent.notes)
                .containsExactly(Note.requested(
                        TestCluster.EPOCH, "sent the cluster's secrets to joining node node-d", "node-d (invited)"));

        agent.log.addVoter(D);
        assertThatThrownBy(() -> join(joinToken("node-d"), "node-d")).hasMessageContaining("node-d has already joined");
    }

    @Test
    void any_node_sends_its_settings_without_secrets_for_a_valid_join_token() throws Exception {
        agent.log.leading(TestCluster.A);
        JoinRequest request = JoinRequest.newBuilder().setSettingsOnly(true).build();
        JoinToken outdated = joinToken("node-d", new MemberIncarnation(D.raftIncarnation() + 1, 0));

        JoinReply reply =
                call(new JoinTokenTransport(joinToken("node-d"))::dial).join(request);

        assertThat(reply.getEquipment().getSettingsMap()).containsKey("listen.http");
        assertThat(reply.getEquipment().getSecretsMap()).isEmpty();
        assertThatThrownBy(() -> call(new JoinTokenTransport(outdated)::dial).join(request))
                .hasMessageContaining("to get a new token");
        AgentTransport node = AgentTransport.tls(identity("node-a"), "node-a", true, () -> false);
        assertThatThrownBy(() -> call(node::dial).join(request))
                .hasMessageContaining("only to a host with a join token");
    }

    @Test
    void a_data_node_provides_the_settings_if_the_coordinator_is_a_witness() throws Exception {
        NodeId name = new NodeId("witness");
        try (ApiFixture witness = new ApiFixture(
                name,
                StreamTiming.DEFAULT,
                log -> ApiFixture.withoutRecovery(name, log),
                new JoinProvisioner(CLUSTER, name, secrets, Map.of(), Set.of(), "", InstantSource.system()),
                AgentTransport.tls(identity(name.name()), name.name(), true, () -> false))) {
            String api = "127.0.0.1:" + agent.port();
            Address coordinator = new Address("127.0.0.1", witness.port());
            TestCluster cluster = healthy()
                    .without(TestCluster.A)
                    .without(TestCluster.B)
                    .with(D)
                    .with(new Member(C, MemberKind.DATA, "c:7400", api, "c:5432", 50, 1))
                    .with(new Member(name, MemberKind.WITNESS, "w:7400", coordinator.toString(), "", 50, 1));
            for (ApiFixture each : List.of(agent, witness)) {
                each.setCluster(cluster);
                each.log.leading(name);
            }
            witness.log.answering(command -> new ProposalOutcome.Applied(9));

            JoinOffer offer = JoinClient.request(joinToken("node-d"), coordinator);

            assertThat(offer.source().map(Member::id)).contains(C);
            assertThat(offer.settings()).containsKey("listen.http");
            assertThat(offer.secret("authority.key")).isNotEmpty();

            agent.close();
            assertThat(JoinClient.request(joinToken("node-d"), coordinator).lacksPostgresSettings())
                    .isTrue();
        }
    }

    @Test
    void a_member_that_is_added_again_on_the_same_day_needs_a_new_join_token() throws Exception {
        JoinToken spent =
                JoinToken.parse(operator().inviteMember(invite("node-d")).getInvitation());
        assertThat(join(spent, "").hasEquipment()).isTrue();
        agent.setCluster(healthy().with(D.withRaftIncarnation(3)));

        for (JoinToken former : List.of(spent, joinToken("node-d", MemberIncarnation.INITIAL))) {
            assertThatThrownBy(() -> join(former, ""))
                    .hasMessageContaining("the join token for node-d was issued before")
                    .hasMessageContaining("'clusterctl member invite node-d' to get a new token");
        }
        JoinToken next =
                JoinToken.parse(operator().inviteMember(invite("node-d")).getInvitation());
        assertThat(join(next, "").getMember().getRaftIncarnation()).isEqualTo(3);
    }

    @Test
    void a_non_member_or_an_initial_member_gets_no_secrets() throws Exception {
        assertThatThrownBy(() -> join(joinToken("node-e"), "node-d"))
                .hasMessageContaining("node-e has not been added to the cluster");
        assertThatThrownBy(() -> join(joinToken("node-a"), "node-d"))
                .hasMessageContaining("node-a is an initial member of the cluster");
    }

    /** The first agent may have only just started, perhaps on a busy host. */
    @Test
    void a_joining_machine_retries_after_a_timeout_and_while_there_is_no_coordinator() throws Exception {
        AtomicInteger asked = new AtomicInteger();
        ClusterServiceGrpc.ClusterServiceImplBase slow = new ClusterServiceGrpc.ClusterServiceImplBase() {
            @Override
            public void join(JoinRequest request, StreamObserver<JoinReply> reply) {
                reply.onError(
                        switch (asked.incrementAndGet()) {
                            case 1 -> Status.DEADLINE_EXCEEDED.asRuntimeException();
                            case 2 -> Refusals.notCoordinator(Optional.empty(), ClusterState.EMPTY);
                            default ->
                                Status.FAILED_PRECONDITION
                                        .withDescription("answer " + asked)
                                        .asRuntimeException();
                        });
            }
        };
        Server member = AgentTransport.tls(identity(C.name()), C.name(), true, () -> false)
                .protect(NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)))
                .addService(slow)
                .build()
                .start();
        try {
            assertThatThrownBy(() ->
                            JoinClient.request(joinToken("node-d"), Address.parse("127.0.0.1:" + member.getPort())))
                    .hasMessageContaining("answer 3");
        } finally {
            member.shutdownNow();
        }
    }

    @Test
    void a_node_that_joins_with_its_own_files_receives_no_secret() throws Exception {
        JoinReply reply = call(AgentTransport.tls(identity("node-d"), "node-d", true, () -> false)::dial)
                .join(JoinRequest.newBuilder()
                        .setCluster(CLUSTER)
                        .setNode("node-d")
                        .build());

        assertThat(reply.getMember().getName()).isEqualTo("node-d");
        assertThat(reply.hasEquipment()).isFalse();
    }

    @Test
    void joining_fails_without_the_ca_key_and_names_the_node_that_lacks_it() throws Exception {
        JoinToken before = joinToken("node-d");
        Files.delete(secrets.resolve(CertificateAuthority.KEY));

        assertThatThrownBy(() -> join(before, "node-d"))
                .hasMessageContainingAll("the contacted node node-c ", "lacks what a new node needs: ")
                .hasMessageContaining("authority.key");
    }

    @Test
    void an_operator_gets_join_tokens_for_new_members_and_the_event_contains_no_secret() throws Exception {
        ClusterServiceGrpc.ClusterServiceBlockingStub operator = operator();

        InviteMemberReply reply = operator.inviteMember(invite("node-d"));

        assertThat(reply.getEndpoint()).isNotEmpty();
        assertThat(agent.notes)
                .containsExactly(Note.requested(TestCluster.EPOCH, "created a join token for node-d", "olga (anna)"));
        assertThat(join(JoinToken.parse(reply.getInvitation()), "").hasEquipment())
                .isTrue();
        assertThatThrownBy(() -> operator.inviteMember(invite("node-a")))
                .hasMessageContaining("is an initial member of the cluster");
    }

    /**
     * While a cluster migrates to TLS, plaintext callers have full access. They must not obtain secrets that outlast
     * the migration.
     */
    @Test
    void no_join_token_is_issued_over_plaintext() throws Exception {
        try (ApiFixture plain = new ApiFixture(
                C,
                StreamTiming.DEFAULT,
                log -> ApiFixture.withoutRecovery(C, log),
                new JoinProvisioner(CLUSTER, C, secrets, Map.of(), Set.of(), "", InstantSource.system()),
                AgentTransport.plaintext())) {
            plain.setCluster(healthy().with(D));
            plain.log.leading(C).answering(command -> new ProposalOutcome.Applied(9));

            assertThatThrownBy(() -> plain.call().inviteMember(invite("node-d")))
                    .hasMessageContaining("is issued only over TLS");
            assertThatThrownBy(() -> plain.call().addMember(addToInvite()))
                    .hasMessageContaining("is issued only over TLS")
                    .hasMessageContaining("--raft, --api and --postgres");
        }
    }

    @Test
    void a_member_is_not_added_if_its_join_token_cannot_be_issued() throws Exception {
        ClusterServiceGrpc.ClusterServiceBlockingStub operator = operator();
        assertThat(operator.addMember(addToInvite()).getMember().getName()).isEqualTo("node-e");

        Files.delete(secrets.resolve(CertificateAuthority.KEY));

        assertThatThrownBy(() -> operator.addMember(addToInvite())).hasMessageContaining("authority.key");
    }

    private static AddMemberRequest addToInvite() {
        Member member = new Member(new NodeId("node-e"), MemberKind.DATA, "e:7400", "e:7401", "e:5432", 50, 3);
        return AddMemberRequest.newBuilder()
                .setMember(MemberCodec.toProto(member))
                .setNeedsInvitation(true)
                .setRequestedBy("anna")
                .build();
    }

    private static InviteMemberRequest invite(String node) {
        return InviteMemberRequest.newBuilder()
                .setNode(node)
                .setRequestedBy("anna")
                .build();
    }

    private ClusterServiceGrpc.ClusterServiceBlockingStub operator() throws Exception {
        String text = ClientCertificateFile.of(
                CertificateAuthority.read(secrets),
                new Caller(CLUSTER, Caller.Role.OPERATOR, "olga"),
                ClientCertificateFile.NO_EXPIRY,
                List.of());
        File access = Files.writeString(secrets.resolve("olga.pem"), text).toFile();
        SslContext context = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                .trustManager(secrets.resolve(CertificateAuthority.CERTIFICATES).toFile())
                .keyManager(access, access)
                .build();
        return call(channel -> channel.sslContext(context).overrideAuthority("node.orders.quorate"));
    }
}
