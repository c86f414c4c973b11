package io.quorate.agent.network.peer;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.quorate.agent.network.transport.AgentTransport;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Maintains one connection to each other agent, which is opened on first use. This class is thread-safe.
 *
 * <p>The addresses come from the recorded topology, or from the configured peers until that is known. A channel is
 * closed when its node leaves or changes its address, so there are never more channels than members.
 */
public final class PeerChannels implements AutoCloseable {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration KEEPALIVE_INTERVAL = Duration.ofSeconds(10);
    private static final Duration KEEPALIVE_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_MESSAGE_BYTES = 1 << 20;

    /** The largest window that gRPC would choose itself. A smaller one would slow down the transfer of a standby image. */
    private static final int FLOW_CONTROL_WINDOW_BYTES = 8 << 20;

    private final NodeId self;
    private final Supplier<ClusterState> topology;
    private final Map<NodeId, String> configuredPeers;
    private final Executor callbacks;
    private final AgentTransport transport;
    private final Map<NodeId, Connection> connections = new HashMap<>();
    private boolean isClosed;

    /**
     * Creates an instance without open channels.
     *
     * @param topology supplies the latest applied cluster state
     * @param configuredPeers the API addresses ({@code host:port}) by node, which may include this node
     * @param callbacks runs the response callbacks; the caller must bound it, and it must not block
     */
    public PeerChannels(
            NodeId self,
            Supplier<ClusterState> topology,
            Map<NodeId, String> configuredPeers,
            Executor callbacks,
            AgentTransport transport) {
        this.transport = transport;
        this.self = self;
        this.topology = topology;
        this.configuredPeers = Map.copyOf(configuredPeers);
        this.callbacks = callbacks;
    }

    /** Returns the API addresses of the other nodes, by name. */
    public Map<NodeId, String> others() {
        Map<NodeId, String> others = new TreeMap<>(addresses());
        others.remove(self);
        return others;
    }

    /** Returns the other nodes to which this node sends its status. */
    Set<NodeId> statusReceivers() {
        Layout layout = topology.get().layout();
        Set<NodeId> receivers = others().keySet();
        receivers.removeIf(node -> !layout.exchangeStatus(self, node));
        return receivers;
    }

    /**
     * Returns the channel to another node. Returns empty for an unknown node, for this node, and after {@link #close}.
     */
    public Optional<ManagedChannel> channel(NodeId node) {
        synchronized (connections) {
            Map<NodeId, String> others = others();
            closeAllBut(others);
            String address = others.get(node);
            if (isClosed || address == null) {
                return Optional.empty();
            }
            ManagedChannel channel = connections.computeIfAbsent(node, _ -> open(address)).channel;
            // gRPC backs off for up to two minutes, but a node that has come back must be reached immediately.
            if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
                channel.resetConnectBackoff();
            }
            return Optional.of(channel);
        }
    }

    @Override
    public void close() {
        synchronized (connections) {
            isClosed = true;
            closeAllBut(Map.of());
        }
    }

    private Map<NodeId, String> addresses() {
        ClusterState state = topology.get();
        if (!state.isBootstrapped()) {
            return configuredPeers;
        }
        Map<NodeId, String> recorded = new HashMap<>();
        state.members().forEach((node, member) -> recorded.put(node, member.apiAddress()));
        return recorded;
    }

    private void closeAllBut(Map<NodeId, String> wanted) {
        Set<NodeId> open = new HashSet<>(connections.keySet());
        for (NodeId node : open) {
            Connection connection = connections.get(node);
            if (connection != null && !connection.address.equals(wanted.get(node))) {
                connections.remove(node);
                connection.channel.shutdownNow();
            }
        }
    }

    private Connection open(String address) {
        // The address is the path of a URI, in which the brackets of an IPv6 address must be escaped.
        String uri = "dns:///" + address.replace("[", "%5B").replace("]", "%5D");
        ManagedChannel channel = transport
                .dial(NettyChannelBuilder.forTarget(uri))
                // Agents connect to each other directly, ignoring any proxy in the process environment.
                .proxyDetector(target -> null)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) CONNECT_TIMEOUT.toMillis())
                .keepAliveTime(KEEPALIVE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
                .keepAliveTimeout(KEEPALIVE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                // A fixed window turns off the pings with which gRPC estimates the bandwidth when it receives data.
                .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                // A transparent retry would submit a command twice without the caller's knowledge.
                .disableRetry()
                .executor(callbacks)
                .build();
        return new Connection(address, channel);
    }

    private record Connection(String address, ManagedChannel channel) {}

    NodeId self() {
        return self;
    }

    ClusterState state() {
        return topology.get();
    }
}
