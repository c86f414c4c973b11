package io.quorate.agent.api.grpc;

import com.google.protobuf.ByteString;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.SecretFiles;
import io.quorate.agent.config.SharedSettings;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.transport.CallerGate;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.pki.CertificateAuthority;
import io.quorate.agent.pki.IdentityException;
import io.quorate.agent.pki.JoinToken;
import io.quorate.agent.pki.MemberIncarnation;
import io.quorate.common.LegacyText;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.codec.MemberCodec;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.proto.v1.Equipment;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Issues join tokens and provides the secrets and settings that a joining node needs. The secrets are read from this
 * node's own files when a caller presents a join token.
 */
public final class JoinProvisioner {
    private final String cluster;
    private final NodeId node;
    private final Path secrets;
    private volatile Map<String, String> settings;
    private volatile Set<NodeId> notLoadBalanced;
    private final String recoveryOrder;
    private final InstantSource clock;

    /**
     * Creates the provisioner from the agent configuration.
     *
     * @param recoveryOrder the quorum recovery plan that created this Raft group; empty for the group created at
     *     bootstrap
     */
    public JoinProvisioner(AgentConfig config, String recoveryOrder) {
        this(
                config.cluster(),
                config.node(),
                config.directories().secrets(),
                config.specified(),
                config.notLoadBalanced(),
                recoveryOrder,
                InstantSource.system());
    }

    JoinProvisioner(
            String cluster,
            NodeId node,
            Path secrets,
            Map<String, String> settings,
            Set<NodeId> notLoadBalanced,
            String recoveryOrder,
            InstantSource clock) {
        this.cluster = cluster;
        this.node = node;
        this.secrets = secrets;
        this.settings = Map.copyOf(settings);
        this.notLoadBalanced = Set.copyOf(notLoadBalanced);
        this.recoveryOrder = recoveryOrder;
        this.clock = clock;
    }

    /** Offers the settings of a reloaded configuration to the nodes that join from now on. */
    public void reload(AgentConfig next) {
        settings = next.specified();
        notLoadBalanced = next.notLoadBalanced();
    }

    String recoveryOrder() {
        return recoveryOrder;
    }

    /**
     * Returns the join token with which the current thread's call was authenticated. Returns empty if the call used a
     * certificate or no credentials.
     */
    public static Optional<JoinToken> currentJoinToken() {
        return CallerGate.joinToken();
    }

    /**
     * Creates a join token for a node.
     *
     * @param incarnation the incarnation with which the node is recorded as a member
     * @throws io.grpc.StatusRuntimeException if this node does not have the key of the certificate authority
     */
    JoinToken issueJoinToken(NodeId joiningNode, MemberIncarnation incarnation) {
        try {
            return CertificateAuthority.read(secrets)
                    .createJoinToken(cluster, joiningNode, incarnation, clock.instant());
        } catch (IdentityException e) {
            throw lacking(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns the cluster's secrets and this node's settings, without the member list. Call this method only for a caller
     * that has presented a {@linkplain #currentJoinToken join token}.
     *
     * @throws io.grpc.StatusRuntimeException if a secret is missing on this node
     */
    public Equipment.Builder secrets() {
        Equipment.Builder equipment = settings();
        List<String> names = new ArrayList<>(SecretFiles.NAMES);
        names.addAll(List.of(CertificateAuthority.CERTIFICATES, CertificateAuthority.KEY));
        for (String name : names) {
            try {
                equipment.putSecrets(name, ByteString.copyFrom(SmallFiles.readAllBytes(secrets.resolve(name))));
            } catch (IOException e) {
                throw lacking("could not read a secret: " + FailureText.of(e));
            }
        }
        return equipment;
    }

    /** Returns this node's settings, without the secrets and the member list. */
    Equipment.Builder settings() {
        return Equipment.newBuilder()
                .setCluster(cluster)
                .setNode(node.name())
                .putAllSettings(settings)
                .addAllNotLoadBalanced(
                        notLoadBalanced.stream().map(NodeId::name).sorted().toList());
    }

    /** Adds the members of a running cluster, and its policy. */
    static Equipment withState(Equipment.Builder equipment, ClusterState state) {
        Map<String, String> active = SharedSettings.withRecorded(equipment.getSettingsMap(), state.settings());
        return withMembers(
                equipment.clearSettings().putAllSettings(active),
                state.members().values());
    }

    private RuntimeException lacking(String what) {
        return Refusals.refused("the contacted node " + node + " " + LegacyText.LACKS_JOIN_DATA + what);
    }

    public static Equipment withMembers(Equipment.Builder secrets, Collection<Member> members) {
        return secrets.addAllMembers(members.stream().map(MemberCodec::toProto).toList())
                .build();
    }
}
