package io.quorate.agent.postgres;

import io.quorate.agent.observation.SeenStatus;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import java.util.Map;
import java.util.Optional;

/**
 * A node to stream from, clone from or rewind against. The host is a name or an address without brackets.
 *
 * @param epoch in which the node is primary; who streams from it says so by its name
 * @param takesTls its agent has made sure that its server does: whoever connects demands it, and that the server proves itself. Else TLS is
 *     only asked for, because an older agent, or one without certificates, may be there
 * @param renewals of its lease, as this node's own log has them; 0 without eager failover. See {@link ReceiverPromise}
 */
public record Upstream(NodeId node, String host, int port, Epoch epoch, boolean takesTls, long renewals) {
    public Upstream(NodeId node, String host, int port, Epoch epoch, boolean takesTls) {
        this(node, host, port, epoch, takesTls, 0);
    }

    public Upstream(NodeId node, String host, int port, Epoch epoch) {
        this(node, host, port, epoch, false);
    }

    /**
     * The recorded primary.
     *
     * @param others what the other agents have reported: TLS is demanded of who is known to take it
     * @throws java.util.NoSuchElementException when none is recorded, or it is no member any more
     */
    public static Upstream of(ClusterState state, Map<NodeId, SeenStatus> others) {
        Promotion primary = state.primary().orElseThrow();
        NodeId holder = primary.holder();
        Member member = Optional.ofNullable(state.members().get(holder)).orElseThrow();
        int colon = member.postgresAddress().lastIndexOf(':');
        String host = member.postgresAddress().substring(0, colon).replaceAll("[\\[\\]]", "");
        return new Upstream(
                holder,
                host,
                Integer.parseInt(member.postgresAddress().substring(colon + 1)),
                primary.epoch(),
                Optional.ofNullable(others.get(holder))
                        .flatMap(seen -> seen.status().takesTls())
                        .orElse(false),
                state.settings().eagerFailover() ? state.lease().orElseThrow().renewals() : 0);
    }

    /** The same, of which that is known or not. */
    public Upstream takingTls(boolean isSo) {
        return new Upstream(node, host, port, epoch, isSo, renewals);
    }
}
