package io.quorate.client;

import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.okhttp.OkHttpChannelBuilder;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Keeps one gRPC channel for each endpoint, which is opened on first use, and decides which calls use the local agent's
 * socket instead. Not thread-safe.
 */
final class Channels implements AutoCloseable {
    private static final String[] PROTOCOLS = {"TLSv1.3"};
    private static final String[] CIPHERS = {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"};

    private final Map<Endpoint, ManagedChannel> open = new HashMap<>();
    private final Supplier<Optional<Access>> access;
    private final UnaryOperator<OkHttpChannelBuilder> customizer;
    private final Optional<StoredAddresses> addresses;
    private Optional<LocalSocket> socket;
    private volatile Optional<Endpoint> localAgent = Optional.empty();
    private WaitListener waits = reason -> () -> {};

    /**
     * Creates an empty set of channels.
     *
     * @param access the client credentials; empty for agents that use plaintext
     */
    Channels(Optional<Access> access) {
        this(access, builder -> builder);
    }

    Channels(Optional<Access> access, UnaryOperator<OkHttpChannelBuilder> customizer) {
        this(() -> access, Optional.empty(), customizer);
    }

    /** Creates channels that prefer the socket, and request the credentials only for a direct connection. */
    Channels(Supplier<Optional<Access>> access, Optional<LocalSocket> socket) {
        this(access, socket, builder -> builder);
    }

    private Channels(
            Supplier<Optional<Access>> access,
            Optional<LocalSocket> socket,
            UnaryOperator<OkHttpChannelBuilder> customizer) {
        this.access = access;
        this.socket = socket;
        this.addresses = socket.map(StoredAddresses::of);
        this.customizer = customizer;
    }

    ManagedChannel to(Endpoint endpoint) {
        return open.computeIfAbsent(endpoint, this::connect);
    }

    /**
     * Returns the local socket if the call should use it. A query for any agent does. A command does
     * only if it is for the local agent itself, and that agent has already answered a query on the socket.
     */
    Optional<LocalSocket> socketFor(Endpoint endpoint, boolean isQuery) {
        return isQuery || localAgent.equals(Optional.of(endpoint)) ? socket : Optional.empty();
    }

    /** Records which endpoint belongs to the agent behind the socket. Any thread may call this. */
    void noteLocalAgent(Endpoint endpoint) {
        localAgent = Optional.of(endpoint);
    }

    WaitListener waits() {
        return waits;
    }

    void reportWaitsTo(WaitListener listener) {
        waits = listener;
    }

    /** Makes all later calls use direct connections. */
    void stopUsingSocket() {
        socket = Optional.empty();
    }

    /**
     * Reconnects closed channels immediately, so that a restarted node is not ignored during a backoff of several
     * minutes.
     */
    void retryNow() {
        open.values().forEach(ManagedChannel::resetConnectBackoff);
    }

    private ManagedChannel connect(Endpoint endpoint) {
        return customizer
                .apply(builder(endpoint))
                // A retry could run a command twice. Without retries, a call also shows reliably whether it was sent.
                .disableRetry()
                .disableServiceConfigLookUp()
                // Agents are contacted directly. Proxy detection would also slow down startup.
                .proxyDetector(address -> null)
                // The callbacks only add to queues, so they can run on the transport thread.
                .directExecutor()
                .build();
    }

    private OkHttpChannelBuilder builder(Endpoint endpoint) {
        Optional<Access> credentials = access.get();
        String host = addresses.map(stored -> stored.usable(endpoint.host())).orElse(endpoint.host());
        if (credentials.isEmpty()) {
            return OkHttpChannelBuilder.forAddress(host, endpoint.port(), InsecureChannelCredentials.create());
        }
        Access own = credentials.get();
        return OkHttpChannelBuilder.forAddress(host, endpoint.port())
                .sslSocketFactory(own.context().getSocketFactory())
                .tlsConnectionSpec(PROTOCOLS, CIPHERS)
                // Verify the cluster's host name, which is in every node's certificate regardless of the node's
                // address.
                .overrideAuthority(own.nodeHostName());
    }

    @Override
    public void close() {
        open.values().forEach(ManagedChannel::shutdownNow);
        open.clear();
    }
}
