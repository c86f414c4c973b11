package io.quorate.consensus.transport;

import io.quorate.common.host.FailureText;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the name of a node's host, and keeps using its last addresses while the name server fails or is slow.
 * Like Java's own cache, there is one instance for each name in the process. This class is thread-safe.
 */
public final class HostName {
    private static final Logger LOG = LoggerFactory.getLogger(HostName.class);
    private static final Map<String, HostName> ALL = new ConcurrentHashMap<>();

    /** How long a lookup may take before the last addresses are used. */
    private static final long PATIENCE_MILLIS = 1000;

    private static final Executor THREADS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "name-lookup");
        thread.setDaemon(true);
        return thread;
    });

    private final String name;
    private final Lookup lookup;
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
    private volatile List<InetAddress> known = List.of();
    private volatile boolean isFailing;
    private boolean isLookingUp;
    private CompletableFuture<Void> answer = new CompletableFuture<>();

    /** Asks the operating system. */
    @FunctionalInterface
    interface Lookup {
        InetAddress[] run(String name) throws UnknownHostException;
    }

    HostName(String name, Lookup lookup) {
        this.name = name;
        this.lookup = lookup;
    }

    public static HostName of(String name) {
        return ALL.computeIfAbsent(name, any -> new HostName(name, InetAddress::getAllByName));
    }

    /** Returns true if the host is an IP address. */
    public static boolean isLiteral(String host) {
        return FailureText.isIpAddress(host);
    }

    /** Works like {@link InetSocketAddress#InetSocketAddress(String, int)}, whose result is unresolved if the host is unknown. */
    public static InetSocketAddress socketAddress(String host, int port) {
        if (isLiteral(host)) {
            return new InetSocketAddress(host, port);
        }
        List<InetAddress> addresses = of(host).resolve();
        return addresses.isEmpty()
                ? InetSocketAddress.createUnresolved(host, port)
                : new InetSocketAddress(addresses.get(0), port);
    }

    /** Resolves {@code host:port}, with an IPv6 address in brackets. */
    public static InetSocketAddress socketAddress(String address) {
        int colon = address.lastIndexOf(':');
        return socketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    }

    /** Returns what a program that does its own lookups should use now: the name, or its last addresses while lookups fail. */
    public static List<String> usable(String host) {
        boolean isReplaced = !isLiteral(host)
                && !of(host).known.isEmpty()
                && !of(host).resolve().isEmpty()
                && of(host).isFailing;
        return isReplaced ? of(host).knownAsText() : List.of(host);
    }

    /** Returns the current addresses or else the last ones. The list is empty if the name has never been resolved. */
    public List<InetAddress> resolve() {
        refresh().join();
        return known;
    }

    String name() {
        return name;
    }

    /** Returns the last addresses without a lookup. */
    public List<InetAddress> known() {
        return known;
    }

    public List<String> knownAsText() {
        return known.stream().map(InetAddress::getHostAddress).toList();
    }

    /** Takes over the addresses that an earlier process has resolved, unless this one has newer ones. */
    public synchronized void remember(List<InetAddress> addresses) {
        if (known.isEmpty()) {
            known = List.copyOf(addresses);
        }
    }

    /** Calls the listener after each lookup, until the returned action is run. */
    public Runnable subscribe(Runnable listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    /** Starts a lookup unless one is running. The result completes when {@link #known} is worth using. */
    public synchronized CompletableFuture<Void> refresh() {
        // An IP address needs no second lookup, whose thread could be late on a busy host.
        if (isLiteral(name) && !known.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        if (!isLookingUp) {
            isLookingUp = true;
            CompletableFuture<Boolean> isResolved = new CompletableFuture<>();
            answer = (known.isEmpty()
                            ? isResolved
                            : isResolved.completeOnTimeout(false, PATIENCE_MILLIS, TimeUnit.MILLISECONDS))
                    .thenAccept(this::record);
            THREADS.execute(() -> lookUp(isResolved));
        }
        return isFailing && !known.isEmpty() ? CompletableFuture.completedFuture(null) : answer;
    }

    private void lookUp(CompletableFuture<Boolean> result) {
        boolean isResolved = false;
        try {
            known = List.of(lookup.run(name));
            isResolved = true;
        } catch (UnknownHostException e) {
            LOG.atDebug().setCause(e).log("could not resolve {}", name);
        } finally {
            synchronized (this) {
                isLookingUp = false;
            }
            result.complete(isResolved);
            listeners.forEach(Runnable::run);
        }
    }

    private void record(boolean isResolved) {
        if (!isResolved && !isFailing && !known.isEmpty()) {
            LOG.atWarn()
                    .log("could not resolve host name {} in time; using its last addresses {}", name, knownAsText());
        }
        isFailing = !isResolved;
    }
}
