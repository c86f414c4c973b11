package io.quorate.agent.app.bootstrap;

import com.google.protobuf.ByteString;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.network.transport.LocalTransport;
import io.quorate.agent.network.transport.TlsMigrationStage;
import io.quorate.agent.pki.IdentityException;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.Equipment;
import io.quorate.proto.v1.JoinReply;
import java.io.IOException;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The cluster's response to a machine that presented a join token, and the operation that stores it in the state
 * directory. It contains secrets, which are never printed.
 */
public final class JoinOffer {
    private final JoinReply reply;
    private final Address host;
    private final Member self;
    private final List<Member> members;

    private JoinOffer(JoinReply reply, Address host, Member self, List<Member> members) {
        this.reply = reply;
        this.host = host;
        this.self = self;
        this.members = List.copyOf(members);
    }

    static JoinOffer of(JoinReply reply, Address host) throws JoinRefusal {
        if (!reply.hasEquipment()) {
            throw new JoinRefusal(host + " does not support join tokens: its agent is an older version");
        }
        try {
            List<Member> members = new ArrayList<>();
            for (io.quorate.proto.v1.Member member : reply.getEquipment().getMembersList()) {
                members.add(MemberCodec.fromProto(member));
            }
            return new JoinOffer(reply, host, MemberCodec.fromProto(reply.getMember()), members);
        } catch (CodecException e) {
            throw new JoinRefusal("invalid response from the cluster: " + e.getMessage());
        }
    }

    private Equipment equipment() {
        return reply.getEquipment();
    }

    public String cluster() {
        return equipment().getCluster();
    }

    /** Returns the member record that the cluster has for this machine. */
    public Member self() {
        return self;
    }

    /** Returns all members of the cluster. */
    public List<Member> members() {
        return members;
    }

    /** Returns the node whose settings this offer has, or empty if its agent is too old to send all of them. */
    public Optional<Member> source() {
        return members.stream()
                .filter(member -> member.id().name().equals(equipment().getNode()))
                .findFirst();
    }

    /** Returns true if this node runs PostgreSQL, but the settings are those of a witness. */
    public boolean lacksPostgresSettings() {
        return self.isData() && source().filter(member -> !member.isData()).isPresent();
    }

    /** Returns a copy of this offer with the settings of another node. */
    JoinOffer withSettingsOf(Equipment other) {
        JoinReply.Builder merged = reply.toBuilder();
        merged.getEquipmentBuilder()
                .setNode(other.getNode())
                .clearSettings()
                .putAllSettings(other.getSettingsMap())
                .clearNotLoadBalanced()
                .addAllNotLoadBalanced(other.getNotLoadBalancedList());
        return new JoinOffer(merged.build(), host, self, members);
    }

    /** Returns the members that load balancers must not use as standbys. */
    public Set<NodeId> notLoadBalanced() {
        return members.stream()
                .map(Member::id)
                .filter(node -> equipment().getNotLoadBalancedList().contains(node.name()))
                .collect(Collectors.toSet());
    }

    /** Returns the settings of the {@linkplain #source source}, by path. */
    public Map<String, String> settings() {
        return equipment().getSettingsMap();
    }

    /** Returns the content of the secret with the given name. */
    public byte[] secret(String name) throws JoinRefusal {
        ByteString content = equipment().getSecretsMap().get(name);
        if (content == null) {
            throw new JoinRefusal(host + " did not send the secret " + name + ": its agent is a different version");
        }
        return content.toByteArray();
    }

    /** Returns true if the cluster is still being created and this node is one of its initial members. */
    public boolean isBootstrap() {
        return self.raftIncarnation() == Member.FIRST_INCARNATION;
    }

    /**
     * Checks that this node can join, without changing anything.
     *
     * @throws JoinRefusal if this node has already been part of a cluster, or its agent is running
     */
    public void check(AgentConfig config) throws JoinRefusal {
        new JoinPreparation(config).check();
        if (isBootstrap()) {
            new FirstStart(config).check();
        }
    }

    /**
     * Durably prepares the next start of the agent to bootstrap or join the cluster. Call this after the secrets have
     * been written.
     */
    public void apply(AgentConfig config) throws JoinRefusal, IdentityException, IOException, InterruptedException {
        if (isBootstrap()) {
            // Use this machine's clock, because the agent checks the date against it at startup. The clock of the
            // responding host may differ.
            new FirstStart(config).prepare(LocalDate.now(ZoneOffset.UTC).toEpochDay() + 1);
            return;
        }
        if (LocalTransport.forJoiningNode(config, List.of(host)).stage() == TlsMigrationStage.PLAINTEXT) {
            throw new JoinRefusal(
                    "this machine's configuration specifies 'transport: plaintext', but the cluster uses TLS");
        }
        List<Address> others = members.stream()
                .filter(member -> !member.id().equals(self.id()))
                .map(member -> Address.parse(member.apiAddress()))
                .toList();
        var _ = new JoinPreparation(config).store(reply, others);
    }

    @Override
    public String toString() {
        return "join offer for node " + self.id() + " of cluster " + cluster();
    }
}
