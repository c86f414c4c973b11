package io.quorate.agent.bootstrap;

import com.google.protobuf.ByteString;
import io.quorate.agent.config.Address;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.transport.OwnTransport;
import io.quorate.agent.transport.Stage;
import io.quorate.consensus.codec.CodecException;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.model.Member;
import io.quorate.proto.v1.Equipment;
import io.quorate.proto.v1.JoinReply;
import java.io.IOException;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** What a cluster gives to a machine that it has invited, and what that does with its state directory. It holds secrets, and prints none. */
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
            throw new JoinRefusal(host + " gives nothing to invited machines: its agent is of an older release");
        }
        try {
            List<Member> members = new ArrayList<>();
            for (io.quorate.proto.v1.Member member : reply.getEquipment().getMembersList()) {
                members.add(MemberCodec.fromProto(member));
            }
            return new JoinOffer(reply, host, MemberCodec.fromProto(reply.getMember()), members);
        } catch (CodecException e) {
            throw new JoinRefusal("the cluster's answer cannot be used: " + e.getMessage());
        }
    }

    private Equipment equipment() {
        return reply.getEquipment();
    }

    public String cluster() {
        return equipment().getCluster();
    }

    /** This machine, as the cluster knows it. */
    public Member self() {
        return self;
    }

    /** All of them. */
    public List<Member> members() {
        return members;
    }

    /** For the agent's file. */
    public Map<String, String> settings() {
        return equipment().getSettingsMap();
    }

    /** The content of one of the secrets. */
    public byte[] secret(String name) throws JoinRefusal {
        ByteString content = equipment().getSecretsMap().get(name);
        if (content == null) {
            throw new JoinRefusal(host + " has not given " + name + ": its agent is of another release");
        }
        return content.toByteArray();
    }

    /** The cluster has not begun yet, and this node is one of its first. */
    public boolean isFounding() {
        return self.raftIncarnation() == Member.FIRST_INCARNATION;
    }

    /** Changes nothing. @throws JoinRefusal if this node has taken part in a cluster, or its agent runs */
    public void check(AgentConfig config) throws JoinRefusal {
        new Joining(config).check();
        if (isFounding()) {
            new FirstStart(config).check();
        }
    }

    /** After the secrets have been written: the next start of the agent founds, or joins. Durable when it returns. */
    public void take(AgentConfig config) throws JoinRefusal, IdentityException, IOException, InterruptedException {
        if (isFounding()) {
            // By this machine's clock, which the start goes by: the host's may be another.
            new FirstStart(config).prepare(LocalDate.now(ZoneOffset.UTC).toEpochDay() + 1);
            return;
        }
        if (OwnTransport.ofJoining(config, List.of(host)).stage() == Stage.PLAINTEXT) {
            throw new JoinRefusal(
                    "this machine's configuration says 'transport: plaintext', and the cluster speaks TLS");
        }
        List<Address> others = members.stream()
                .filter(member -> !member.id().equals(self.id()))
                .map(member -> Address.parse(member.apiAddress()))
                .toList();
        Member unused = new Joining(config).take(reply, others);
    }

    @Override
    public String toString() {
        return "what makes " + self.id() + " a node of cluster " + cluster();
    }
}
