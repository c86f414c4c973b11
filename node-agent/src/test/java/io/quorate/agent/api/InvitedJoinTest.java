package io.quorate.agent.api;

import static io.quorate.agent.decision.operator.TestCluster.C;
import static io.quorate.agent.decision.operator.TestCluster.healthy;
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
import io.quorate.agent.bootstrap.JoinQuestion;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.SecretFiles;
import io.quorate.agent.decision.operator.TestCluster;
import io.quorate.agent.events.Note;
import io.quorate.agent.pki.AccessFile;
import io.quorate.agent.pki.Authority;
import io.quorate.agent.pki.Caller;
import io.quorate.agent.pki.Invitation;
import io.quorate.agent.pki.MemberLife;
import io.quorate.agent.pki.NodeIdentity;
import io.quorate.agent.rpc.Refusals;
import io.quorate.agent.transport.AgentTransport;
import io.quorate.agent.transport.InvitedTransport;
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
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which callers receive the secrets of a running cluster, with real certificates and real sockets. */
class InvitedJoinTest {
    private static final String CLUSTER = "orders";
    private static final Member D =
            new Member(new NodeId("node-d"), MemberKind.DATA, "d:7400", "d:7401", "d:5432", 50, 2);

    @TempDir
    private Path secrets;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private ApiFixture agent = new ApiFixture(C, StreamTiming.DEFAULT);

    @BeforeEach
    void coordinate() throws Exception {
        assertThat(Authority.make(secrets)).hasSize(2);
        for (String name : SecretFiles.NAMES) {
            Files.writeString(secrets.resolve(name), "secret of " + name);
        }
        agent.close();
        agent = new ApiFixture(
                C,
                StreamTiming.DEFAULT,
                log -> ApiFixture.withoutRecovery(C, log),
                new Newcomers(CLUSTER, C, secrets, Map.of("durability", "strict"), "", InstantSource.system()),
                AgentTransport.tls(identity(C.name()), C.name(), true, () -> false));
        agent.see(healthy().with(D));
        agent.log.leading(C).answering(command -> new ProposalOutcome.Applied(9));
    }

    @AfterEach
    void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        agent.close();
    }

    private NodeIdentity identity(String node) throws Exception {
        return NodeIdentity.open(
                Authority.read(secrets), CLUSTER, node, List.of("node.orders.quorate"), secrets.resolve(node));
    }

    private ClusterServiceGrpc.ClusterServiceBlockingStub call(UnaryOperator<NettyChannelBuilder> transport) {
        ManagedChannel channel = transport
                .apply(NettyChannelBuilder.forAddress("127.0.0.1", agent.port()))
                .build();
        channels.add(channel);
        return ClusterServiceGrpc.newBlockingStub(channel);
    }

    private JoinReply join(Invitation invitation, String node) {
        return call(new InvitedTransport(invitation)::dial)
                .join(JoinRequest.newBuilder().setNode(node).build());
    }

    private Invitation invitation(String node) throws Exception {
        return invitation(node, new MemberLife(D.raftIncarnation(), 0));
    }

    private Invitation invitation(String node, MemberLife life) throws Exception {
        return Authority.read(secrets).invite(CLUSTER, new NodeId(node), life, Instant.now());
    }

    @Test
    void an_invited_machine_gets_the_secrets_once_for_its_own_node_and_everybody_can_read_that_it_did()
            throws Exception {
        JoinReply reply = join(invitation("node-d"), "node-a");

        assertThat(reply.getMember().getName()).as("regardless of the requested node name").isEqualTo("node-d");
        assertThat(reply.getEquipment().getCluster()).isEqualTo(CLUSTER);
        assertThat(reply.getEquipment().getSettingsMap()).containsEntry("durability", "strict");
        assertThat(reply.getEquipment().getMembersCount()).isEqualTo(4);
        assertThat(reply.getEquipment().getSecretsMap())
                .containsOnlyKeys("authority.pem", "authority.key", "replication.password", "application.password");
        assertThat(agent.notes)
                .containsExactly(Note.asked(
                        TestCluster.EPOCH, "gives the cluster's secrets to the machine of node-d", "node-d (invited)"));

        agent.log.votes(D);
        assertThatThrownBy(() -> join(invitation("node-d"), "node-d"))
                .hasMessageContaining("node-d has joined already");
    }

    @Test
    void a_member_that_is_taken_in_anew_on_the_same_day_needs_another_invitation() throws Exception {
        Invitation spent =
                Invitation.parse(operator().inviteMember(invite("node-d")).getInvitation());
        assertThat(join(spent, "").hasEquipment()).isTrue();
        agent.see(healthy().with(D.withRaftIncarnation(3)));

        for (Invitation former : List.of(spent, invitation("node-d", MemberLife.FOUNDER))) {
            assertThatThrownBy(() -> join(former, ""))
                    .hasMessageContaining("the invitation for node-d was made before")
                    .hasMessageContaining("'clusterctl member invite node-d' prints a new one");
        }
        Invitation next =
                Invitation.parse(operator().inviteMember(invite("node-d")).getInvitation());
        assertThat(join(next, "").getMember().getRaftIncarnation()).isEqualTo(3);
    }

    @Test
    void who_is_no_member_yet_or_always_was_one_gets_nothing() throws Exception {
        assertThatThrownBy(() -> join(invitation("node-e"), "node-d"))
                .hasMessageContaining("node-e has not been added to the cluster");
        assertThatThrownBy(() -> join(invitation("node-a"), "node-d"))
                .hasMessageContaining("node-a belongs to the cluster from its beginning on");
    }

    /** The first agent may have only just started, perhaps on a busy host. */
    @Test
    void an_invited_machine_asks_again_when_no_answer_came_in_time_and_while_nobody_coordinates() throws Exception {
        AtomicInteger asked = new AtomicInteger();
        ClusterServiceGrpc.ClusterServiceImplBase slow = new ClusterServiceGrpc.ClusterServiceImplBase() {
            @Override
            public void join(JoinRequest request, StreamObserver<JoinReply> reply) {
                reply.onError(
                        switch (asked.incrementAndGet()) {
                            case 1 -> Status.DEADLINE_EXCEEDED.asRuntimeException();
                            case 2 -> Refusals.elsewhere(Optional.empty(), ClusterState.EMPTY);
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
                            JoinQuestion.ask(invitation("node-d"), Address.parse("127.0.0.1:" + member.getPort())))
                    .hasMessageContaining("answer 3");
        } finally {
            member.shutdownNow();
        }
    }

    @Test
    void a_node_that_joins_with_its_files_is_told_no_secret() throws Exception {
        JoinReply reply = call(AgentTransport.tls(identity("node-d"), "node-d", true, () -> false)::dial)
                .join(JoinRequest.newBuilder()
                        .setCluster(CLUSTER)
                        .setNode("node-d")
                        .build());

        assertThat(reply.getMember().getName()).isEqualTo("node-d");
        assertThat(reply.hasEquipment()).isFalse();
    }

    @Test
    void without_the_authoritys_key_nobody_is_invited_and_the_node_that_lacks_it_is_named() throws Exception {
        Invitation before = invitation("node-d");
        Files.delete(secrets.resolve(Authority.KEY));

        assertThatThrownBy(() -> join(before, "node-d"))
                .hasMessageContaining("node-c, which is asked, lacks what a new node needs")
                .hasMessageContaining("authority.key");
    }

    @Test
    void an_operator_invites_members_that_have_not_joined_and_the_note_of_it_holds_no_secret() throws Exception {
        ClusterServiceGrpc.ClusterServiceBlockingStub operator = operator();

        InviteMemberReply reply = operator.inviteMember(invite("node-d"));

        assertThat(reply.getEndpoint()).isNotEmpty();
        assertThat(agent.notes)
                .containsExactly(Note.asked(TestCluster.EPOCH, "invites the machine of node-d", "olga (anna)"));
        assertThat(join(Invitation.parse(reply.getInvitation()), "").hasEquipment())
                .isTrue();
        assertThatThrownBy(() -> operator.inviteMember(invite("node-a")))
                .hasMessageContaining("belongs to the cluster from its beginning on");
    }

    /**
     * While a cluster migrates to TLS, plaintext callers have full access. They must not obtain secrets that outlast
     * the migration.
     */
    @Test
    void nobody_gets_an_invitation_by_plaintext() throws Exception {
        try (ApiFixture plain = new ApiFixture(
                C,
                StreamTiming.DEFAULT,
                log -> ApiFixture.withoutRecovery(C, log),
                new Newcomers(CLUSTER, C, secrets, Map.of(), "", InstantSource.system()),
                AgentTransport.plaintext())) {
            plain.see(healthy().with(D));
            plain.log.leading(C).answering(command -> new ProposalOutcome.Applied(9));

            assertThatThrownBy(() -> plain.call().inviteMember(invite("node-d")))
                    .hasMessageContaining("is given by TLS only");
            assertThatThrownBy(() -> plain.call().addMember(addToInvite()))
                    .hasMessageContaining("is given by TLS only")
                    .hasMessageContaining("--raft, --api and --postgres");
        }
    }

    @Test
    void nobody_is_added_who_needs_an_invitation_and_could_get_none() throws Exception {
        ClusterServiceGrpc.ClusterServiceBlockingStub operator = operator();
        assertThat(operator.addMember(addToInvite()).getMember().getName()).isEqualTo("node-e");

        Files.delete(secrets.resolve(Authority.KEY));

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
        String text = AccessFile.of(
                Authority.read(secrets),
                new Caller(CLUSTER, Caller.Role.OPERATOR, "olga"),
                AccessFile.NO_END,
                List.of());
        File access = Files.writeString(secrets.resolve("olga.pem"), text).toFile();
        SslContext context = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                .trustManager(secrets.resolve(Authority.CERTIFICATES).toFile())
                .keyManager(access, access)
                .build();
        return call(channel -> channel.sslContext(context).overrideAuthority("node.orders.quorate"));
    }
}
