package io.quorate.consensus.transport;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Passes the addresses of a gRPC target on whenever they change. It serves both the agent's gRPC and the relocated one in Ratis. */
public final class AddressUpdates {
    private final HostName host;
    private final int port;
    private List<SocketAddress> published = List.of();
    private Consumer<List<SocketAddress>> listener = addresses -> {};
    private Runnable unsubscribe = () -> {};
    private final Executor serial;

    /**
     * Creates the updates for {@code host:port}.
     *
     * @param serial the channel's synchronization context, in which all methods are called
     */
    public AddressUpdates(String target, Executor serial) {
        int colon = target.lastIndexOf(':');
        this.host = HostName.of(target.substring(0, colon));
        this.port = Integer.parseInt(target.substring(colon + 1));
        this.serial = serial;
    }

    /** Starts the updates. The list is empty after each failed lookup of a name that has never been resolved. */
    public void start(Consumer<List<SocketAddress>> receiver) {
        listener = receiver;
        unsubscribe = host.subscribe(() -> serial.execute(this::publish));
        refresh();
    }

    public void refresh() {
        CompletableFuture<Void> _ = host.refresh().thenRunAsync(this::publish, serial);
    }

    public String host() {
        return host.name();
    }

    public void stop() {
        unsubscribe.run();
        listener = addresses -> {};
    }

    private void publish() {
        List<SocketAddress> addresses = host.known().stream()
                .<SocketAddress>map(address -> new InetSocketAddress(address, port))
                .toList();
        if (addresses.isEmpty() || !addresses.equals(published)) {
            published = addresses;
            listener.accept(addresses);
        }
    }
}
