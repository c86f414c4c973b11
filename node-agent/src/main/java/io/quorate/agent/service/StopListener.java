package io.quorate.agent.service;

import io.quorate.agent.core.events.Audit;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.os.DaemonThreads;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import jdk.net.ExtendedSocketOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts local requests to stop the node, on the thread {@code stop-door}. It listens on a Unix socket in the state
 * directory, where the operating system identifies the caller. A request is one line with a number of seconds, and
 * {@link NodeStopRequest} defines the response. The requests {@code reload} and {@code audit} and a {@link SlotWait} get a response of the same form.
 */
public final class StopListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StopListener.class);
    static final String RELOAD = "reload";
    static final String AUDIT = "audit ";
    private static final String ROOT = "root";
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

    private final Path path;
    private final ServerSocketChannel socket;
    private final UserPrincipal self;
    private final AgentReload reload;
    private volatile SlotWait.Check slots = () -> SlotWait.Risk.NONE;
    private final Consumer<NodeStopRequest> onRequest;
    private Optional<NodeStopRequest> order = Optional.empty();

    private StopListener(Path path, ServerSocketChannel socket, Consumer<NodeStopRequest> onRequest, AgentReload reload)
            throws IOException {
        this.path = path;
        this.reload = reload;
        this.socket = socket;
        this.self = Files.getOwner(path);
        this.onRequest = onRequest;
    }

    static Path socketPath(Path stateDirectory) {
        return stateDirectory.resolve("agent.socket");
    }

    /**
     * Starts listening. The caller must hold the {@link AgentLock}, so an existing socket file is a leftover of an
     * agent that was killed.
     *
     * @param onRequest receives the first request; later callers wait for the same stop
     */
    public static StopListener open(Path stateDirectory, Consumer<NodeStopRequest> onRequest, AgentReload reload)
            throws IOException {
        Path path = socketPath(stateDirectory);
        Files.deleteIfExists(path);
        ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            socket.bind(UnixDomainSocketAddress.of(path));
            StopListener listener = new StopListener(path, socket, onRequest, reload);
            Thread thread = DaemonThreads.create("stop-door", listener::serve);
            thread.start();
            return listener;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    void checkSlotsWith(SlotWait.Check check) {
        slots = check;
    }

    private void serve() {
        while (socket.isOpen()) {
            try {
                SocketChannel caller = socket.accept();
                serve(caller);
            } catch (ClosedChannelException closed) {
                return;
            } catch (IOException e) {
                LOG.atWarn().setCause(e).log("could not read a request to stop this node");
            }
        }
    }

    private void serve(SocketChannel channel) throws IOException {
        UserPrincipal caller =
                channel.getOption(ExtendedSocketOptions.SO_PEERCRED).user();
        TimedLines lines = new TimedLines(channel);
        if (!caller.equals(self) && !caller.getName().equals(ROOT)) {
            audit("stop or reload", caller, "", "")
                    .log(Audit.Outcome.DENIED, "only root and the agent's user may use the socket");
            lines.write(NodeStopRequest.FAILED + "user " + caller.getName() + " may not stop this node: only "
                    + self.getName() + " and root may");
            lines.close();
            return;
        }
        Optional<String> request = lines.next(REQUEST_TIMEOUT);
        String claim = lines.claim();
        if (request.filter(line -> line.matches(AUDIT + "[a-z-]+ .*")).isPresent()) {
            try (lines) {
                String[] words = request.get().split(" ", 3);
                audit(words[1], caller, claim, words[2]).log(Audit.Outcome.SUCCEEDED, "");
                lines.write(NodeStopRequest.DONE);
            }
            return;
        }
        if (request.equals(Optional.of(RELOAD))) {
            try (lines) {
                reload(lines, audit(RELOAD, caller, claim, ""));
            }
            return;
        }
        SlotWait.Check check = order.isEmpty() ? slots : () -> SlotWait.Risk.NONE;
        if (request.filter(line -> line.matches(SlotWait.LOSSES + "(true|false)"))
                .isPresent()) {
            boolean accepts = Boolean.parseBoolean(request.get().substring(SlotWait.LOSSES.length()));
            DaemonThreads.create("slot-wait", () -> SlotWait.serveLosses(lines, accepts, check))
                    .start();
            return;
        }
        if (request.filter(line -> line.matches(SlotWait.REQUEST + "[0-9]{1,3}"))
                .isPresent()) {
            Duration wait = Duration.ofSeconds(Long.parseLong(request.get().substring(SlotWait.REQUEST.length())));
            DaemonThreads.create("slot-wait", () -> SlotWait.serve(lines, wait, check))
                    .start();
            return;
        }
        Optional<StopLimit> limit = request.flatMap(StopListener::parseLimit);
        if (limit.isEmpty()) {
            lines.close();
            throw new IOException("the stop request does not contain a timeout in seconds");
        }
        boolean isFirst = order.isEmpty();
        NodeStopRequest joined = order.orElseGet(() -> new NodeStopRequest(limit.get()));
        order = Optional.of(joined);
        joined.join(
                lines,
                audit("stop", caller, claim, "timeout=" + limit.get().time().toSeconds() + "s"));
        if (isFirst) {
            onRequest.accept(joined);
        }
    }

    private static Audit audit(String command, UserPrincipal caller, String claim, String arguments) {
        return new Audit(
                "quorate-agent " + command, caller.getName(), "socket, user " + caller.getName(), claim, arguments);
    }

    private void reload(TimedLines caller, Audit audit) throws IOException {
        List<String> messages;
        try {
            messages = reload.run();
        } catch (IOException | RuntimeException e) {
            // This thread must survive, because it also accepts the request to stop the node.
            LOG.atWarn().setCause(e).log("could not reload the agent configuration file");
            audit.log(Audit.Outcome.FAILED, FailureText.of(e));
            caller.write(NodeStopRequest.FAILED + FailureText.of(e));
            return;
        }
        audit.log(Audit.Outcome.SUCCEEDED, String.join("; ", messages));
        for (String message : messages) {
            caller.write(NodeStopRequest.PROGRESS + message);
        }
        caller.write(NodeStopRequest.DONE);
    }

    /**
     * Formats a stop request. A leading zero marks a limit on the time without progress. Older agents accept only
     * digits, and read it as a fixed limit.
     */
    static String request(StopLimit limit) {
        return (limit.isFixed() ? "" : "0") + limit.time().toSeconds();
    }

    private static Optional<StopLimit> parseLimit(String request) {
        return Optional.of(request)
                .filter(digits -> digits.matches("[0-9]{1,6}"))
                .map(digits -> new StopLimit(Duration.ofSeconds(Long.parseLong(digits)), !digits.startsWith("0")));
    }

    /** Stops accepting requests. Callers that are already connected continue to receive progress messages. */
    @Override
    public void close() throws IOException {
        socket.close();
        Files.deleteIfExists(path);
    }
}
