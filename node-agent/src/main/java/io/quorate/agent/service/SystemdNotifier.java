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
 * Reports the state of this process to the service manager, if one is listening (systemd's sd_notify(3)). This class is
 * thread-safe and never blocks. A notification that could not be sent is included in the next one.
 */
public final class SystemdNotifier implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SystemdNotifier.class);
    private static final Duration BETWEEN_FAILURES = Duration.ofSeconds(1);
    private static final String VARIABLE = "NOTIFY_SOCKET";

    private final Optional<AFUNIXSocketAddress> address;
    private final Map<String, String> unsent = new LinkedHashMap<>();
    private Optional<AFUNIXDatagramChannel> channel = Optional.empty();
    private String lastStatus = "";
    private boolean hasFailed;
    private boolean isFailureLogged;
    private long failedAt;

    private SystemdNotifier(Optional<AFUNIXSocketAddress> address) {
        this.address = address;
    }

    /**
     * Creates the notifier from the process environment.
     *
     * @param environment the environment variables; without {@code NOTIFY_SOCKET}, no notifications are sent
     */
    public static SystemdNotifier of(Map<String, String> environment) {
        String socket = environment.getOrDefault(VARIABLE, "");
        if (socket.isEmpty()) {
            return new SystemdNotifier(Optional.empty());
        }
        try {
            return new SystemdNotifier(Optional.of(addressOf(socket)));
        } catch (SocketException e) {
            LOG.atWarn()
                    .log(
                            "invalid value for {} ('{}'): {}; the service manager will not be notified",
                            VARIABLE,
                            socket,
                            e.getMessage());
            return new SystemdNotifier(Optional.empty());
        }
    }

    private static AFUNIXSocketAddress addressOf(String socket) throws SocketException {
        if (socket.startsWith("@")) {
            return AFUNIXSocketAddress.inAbstractNamespace(socket.substring(1));
        }
        if (socket.startsWith("/")) {
            return AFUNIXSocketAddress.of(Path.of(socket));
        }
        throw new SocketException("expected an absolute path, or a name that starts with @");
    }

    /** Reports that the agent is starting, and extends the start timeout by the given time. */
    public synchronized void starting(Duration timeout) {
        extend(timeout);
        status("starting");
    }

    /** Reports that the service has started. */
    public synchronized void ready() {
        unsent.put("READY", "1");
        send();
    }

    /** Sets the status line that the service manager shows. It is sent only if it has changed. */
    public synchronized void status(String status) {
        if (!status.equals(lastStatus)) {
            lastStatus = status;
            unsent.put("STATUS", status.replace('\n', ' '));
        }
        send();
    }

    /** Reports that the shutdown has begun, and extends the stop timeout by the given time. */
    public synchronized void stopping(Duration timeout) {
        unsent.put("STOPPING", "1");
        extend(timeout);
        send();
    }

    private void extend(Duration timeout) {
        unsent.put("EXTEND_TIMEOUT_USEC", Long.toString(TimeUnit.MILLISECONDS.toMicros(timeout.toMillis())));
    }

    private void send() {
        boolean isBackingOff = hasFailed && System.nanoTime() - failedAt < BETWEEN_FAILURES.toNanos();
        if (address.isEmpty() || unsent.isEmpty() || isBackingOff) {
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
            if (!isFailureLogged) {
                isFailureLogged = true;
                LOG.atWarn().log("could not send the agent's status to the service manager: {}", e.toString());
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
