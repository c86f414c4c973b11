package io.quorate.agent.core.server;

import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Source;
import io.quorate.consensus.model.SourceLogin;
import io.quorate.consensus.transport.HostName;
import java.util.Map;
import java.util.Optional;

/**
 * A node to stream from, clone from or rewind against. The host is a name or an address without brackets.
 *
 * @param epoch the epoch in which the node is the primary; a standby includes it in its application name
 * @param acceptsTls whether its agent has verified that its server accepts TLS. Connections then require TLS and
 *     authenticate the server. Otherwise TLS is only preferred, because the node may have an older agent or no
 *     certificates
 * @param renewals the renewal count of its lease in this node's Raft log. A {@link ReceiverPromise} from a
 *     suspicion needs it even after eager failover was turned off
 * @param isStandby whether the node passes on the WAL of the primary. It keeps no replication slots for other nodes
 */
public record Upstream(
        NodeId node,
        String host,
        int port,
        Epoch epoch,
        boolean acceptsTls,
        long renewals,
        boolean isStandby,
        SourceLogin login) {
    public Upstream(
            NodeId node, String host, int port, Epoch epoch, boolean acceptsTls, long renewals, boolean isStandby) {
        this(node, host, port, epoch, acceptsTls, renewals, isStandby, SourceLogin.DEFAULT);
    }

    public Upstream(NodeId node, String host, int port, Epoch epoch, boolean acceptsTls, long renewals) {
        this(node, host, port, epoch, acceptsTls, renewals, false);
    }

    public Upstream(NodeId node, String host, int port, Epoch epoch, boolean acceptsTls) {
        this(node, host, port, epoch, acceptsTls, 0);
    }

    public Upstream(NodeId node, String host, int port, Epoch epoch) {
        this(node, host, port, epoch, false);
    }

    /**
     * Returns the recorded primary as an upstream.
     *
     * @param others the statuses of the other nodes; TLS is required if the primary reports that it accepts TLS
     * @throws java.util.NoSuchElementException if no primary is recorded, or it is no longer a member
     */
    public static Upstream of(ClusterState state, Map<NodeId, SeenStatus> others) {
        return of(state.followed().orElseThrow().holder(), state, others);
    }

    /** Returns a data member as the source of a clone, with the epoch of the recorded primary. */
    public static Upstream of(NodeId node, ClusterState state, Map<NodeId, SeenStatus> others) {
        return of(node, state, others, state.followed().orElseThrow().epoch());
    }

    /** Returns a data member's server with the given epoch, whether or not there is a primary. */
    public static Upstream of(NodeId node, ClusterState state, Map<NodeId, SeenStatus> others, Epoch epoch) {
        if (state.isFollowing() && node.equals(Source.NODE)) {
            return ofSource(
                    state.standby().orElseThrow().source(),
                    state.sourceServer().orElseThrow().address(),
                    epoch);
        }
        Member member = Optional.ofNullable(state.members().get(node)).orElseThrow();
        return at(
                node,
                member.postgresAddress(),
                epoch,
                Optional.ofNullable(others.get(node))
                        .flatMap(seen -> seen.status().acceptsTls())
                        .orElse(false),
                state.lease().map(Lease::renewals).orElse(0L));
    }

    /** Returns one host of a source. */
    public static Upstream ofSource(Source source, String address, Epoch epoch) {
        Upstream server = at(Source.NODE, address, epoch, source.requiresTls(), 0);
        return new Upstream(Source.NODE, server.host, server.port, epoch, server.acceptsTls, 0, false, source.login());
    }

    /** Returns the server at an address of the form {@code host:port}. */
    public static Upstream at(NodeId node, String address, Epoch epoch, boolean acceptsTls, long renewals) {
        int colon = address.lastIndexOf(':');
        return new Upstream(
                node,
                address.substring(0, colon).replaceAll("[\\[\\]]", ""),
                Integer.parseInt(address.substring(colon + 1)),
                epoch,
                acceptsTls,
                renewals);
    }

    /** Returns true for a host of a standby cluster's source, where a slot with this node's name belongs to another node. */
    public boolean isSource() {
        return node.equals(Source.NODE);
    }

    /** Returns a copy that specifies whether the upstream is known to accept TLS. */
    public Upstream withTls(boolean isTlsAccepted) {
        return new Upstream(node, host, port, epoch, isTlsAccepted, renewals, isStandby, login);
    }

    /** Returns the value of libpq's {@code sslmode}. */
    public String sslMode() {
        return login.sslMode(acceptsTls);
    }

    /** Returns the value of libpq's {@code channel_binding}. */
    public String channelBinding() {
        return login.needsChannelBinding(acceptsTls) ? "require" : "prefer";
    }

    public Upstream asStandby() {
        return new Upstream(node, host, port, epoch, acceptsTls, renewals, true, login);
    }

    /** Returns {@code host:port}, with an IPv6 address in brackets. */
    public String address() {
        return withPort(host);
    }

    /** Returns {@link #address}, with the last IP address in place of a name that cannot be resolved now. */
    public String usableAddress() {
        return withPort(HostName.usable(host).get(0));
    }

    private String withPort(String name) {
        return (name.contains(":") ? "[" + name + "]" : name) + ":" + port;
    }
}
