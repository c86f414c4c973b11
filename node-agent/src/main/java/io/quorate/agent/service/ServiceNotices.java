package io.quorate.agent.service;

import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.newsclub.net.unix.AFUNIXDatagramChannel;
import org.newsclub.net.unix.AFUNIXSocketAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the service manager how this process is, if it wants to know (systemd's sd_notify(3)). Thread-safe, and never waits: what could not
 * be sent is sent together with what is told next.
 */
public final class ServiceNotices implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceNotices.class);
    private static final Duration BETWEEN_FAILURES = Duration.ofSeconds(1);
    private static final String VARIABLE = "NOTIFY_SOCKET";

    private final Optional<AFUNIXSocketAddress> address;
    private final Map<String, String> unsent = new LinkedHashMap<>();
    private Optional<AFUNIXDatagramChannel> channel = Optional.empty();
    private String lastStatus = "";
    private boolean hasFailed;
    private boolean isFailureTold;
    private long failedAt;

    private ServiceNotices(Optional<AFUNIXSocketAddress> address) {
        this.address = address;
    }

    /** @param environment without {@code NOTIFY_SOCKET} nobody wants to know */
    public static ServiceNotices of(Map<String, String> environment) {
        String socket = environment.getOrDefault(VARIABLE, "");
        if (socket.isEmpty()) {
            return new ServiceNotices(Optional.empty());
        }
        try {
            return new ServiceNotices(Optional.of(addressOf(socket)));
        } catch (SocketException e) {
            LOG.atWarn().log("{}='{}': {}; the service manager is told nothing", VARIABLE, socket, e.getMessage());
            return new ServiceNotices(Optional.empty());
        }
    }

    private static AFUNIXSocketAddress addressOf(String socket) throws SocketException {
        if (socket.startsWith("@")) {
            return AFUNIXSocketAddress.inAbstractNamespace(socket.substring(1));
        }
        if (socket.startsWith("/")) {
            return AFUNIXSocketAddress.of(Path.of(socket));
        }
        throw new SocketException("allowed are a path, and a name that begins with @");
    }

    /** The start may take this long. */
    public synchronized void starting(Duration longest) {
        extend(longest);
        status("starting");
    }

    /** The service counts as started. */
    public synchronized void ready() {
        unsent.put("READY", "1");
        send();
    }

    /** What the node is, for people; sent when it has changed. */
    public synchronized void status(String status) {
        if (!status.equals(lastStatus)) {
            lastStatus = status;
            unsent.put("STATUS", status.replace('\n', ' '));
        }
        send();
    }

    /** The end has begun, and may take this long. */
    public synchronized void stopping(Duration longest) {
        unsent.put("STOPPING", "1");
        extend(longest);
        send();
    }

    private void extend(Duration longest) {
        unsent.put("EXTEND_TIMEOUT_USEC", Long.toString(TimeUnit.MILLISECONDS.toMicros(longest.toMillis())));
    }

    private void send() {
        boolean isResting = hasFailed && System.nanoTime() - failedAt < BETWEEN_FAILURES.toNanos();
        if (address.isEmpty() || unsent.isEmpty() || isResting) {
            return;
        }
        String text = unsent.entrySet().stream()
                .map(each -> each.getKey() + "=" + each.getValue())
                .collect(Collectors.joining("\n"));
        try {
            ByteBuffer bytes = StandardCharsets.UTF_8.encode(text);
            if (open().send(bytes, address.get()) > 0) {
                unsent.clear();
                hasFailed = false;
            }
        } catch (IOException e) {
            failedAt = System.nanoTime();
            hasFailed = true;
            if (!isFailureTold) {
                isFailureTold = true;
                LOG.atWarn().log("the service manager could not be told how the agent is: {}", e.toString());
            }
        }
    }

    private AFUNIXDatagramChannel open() throws IOException {
        if (channel.isEmpty()) {
            AFUNIXDatagramChannel opened = AFUNIXDatagramChannel.open();
            opened.configureBlocking(false);
            channel = Optional.of(opened);
        }
        return channel.get();
    }

    @Override
    public synchronized void close() throws IOException {
        if (channel.isPresent()) {
            channel.get().close();
            channel = Optional.empty();
        }
    }
}
