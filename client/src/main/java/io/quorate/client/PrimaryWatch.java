package io.quorate.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.quorate.proto.v1.PoolReport;
import io.quorate.proto.v1.PoolServiceGrpc;
import io.quorate.proto.v1.PrimaryNews;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Watches which node is the writable primary. It keeps a streaming call open to every configured agent and to every
 * agent that those name, and reconnects indefinitely. It must be used by one thread, which must call {@link #next} at
 * least once a second, because agents treat a silent watcher as gone.
 */
public final class PrimaryWatch implements AutoCloseable {
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(5);
    /**
     * The timeout for the first message. It is longer because it includes the connection and the TLS handshake, and
     * both hosts may be busy.
     */
    private static final Duration FIRST_MESSAGE_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration RETRY_DELAY = Duration.ofMillis(500);
    private static final Duration RETRY_DELAY_AFTER_REFUSAL = Duration.ofSeconds(5);

    private final List<Endpoint> given;
    private final RenewableAccess access;
    private final Consumer<String> log;
    private final Map<Endpoint, Link> links = new LinkedHashMap<>();
    /**
     * Holds at most two events for each call, because the next message is requested only after the previous one has
     * been processed.
     */
    private final BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();

    private final List<PrimaryNews> received = new ArrayList<>();
    private PoolReport report = PoolReport.getDefaultInstance();

    /**
     * Creates a watch.
     *
     * @param given the agents to connect to, at least one
     * @param access the client credentials; empty for agents that use plaintext. If their file is replaced, later
     *     connections use the new content.
     * @param log receives a message when the connection to an agent is lost or restored
     */
    public PrimaryWatch(List<Endpoint> given, Optional<Access> access, Consumer<String> log) {
        this.given = given;
        this.access = new RenewableAccess(access, log);
        this.log = log;
        given.forEach(endpoint -> links.put(endpoint, new Link(endpoint)));
    }

    /** Sets the pool report that is sent to the agents. A changed report is sent immediately. */
    public void report(PoolReport latest) {
        if (!latest.equals(report)) {
            report = latest;
            links.values().forEach(Link::sendReport);
        }
    }

    /**
     * Waits for updates from the agents and returns all that have arrived. Returns an empty list if none arrives within
     * the given time.
     */
    public List<PrimaryNews> next(Duration timeout) throws InterruptedException {
        Runnable event = events.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
        for (; event != null; event = events.poll()) {
            event.run();
        }
        links.values().forEach(Link::checkTimeout);
        List<PrimaryNews> news = List.copyOf(received);
        received.clear();
        return news;
    }

    /** Returns one agent's reason if every agent has refused the call, or empty while an agent may still accept it. */
    public Optional<String> refusal() {
        return links.values().stream().allMatch(link -> link.isRefused)
                ? links.values().stream().findFirst().map(link -> link.endpoint + ": " + link.lastError)
                : Optional.empty();
    }

    /** Also watches these agents, until they are unreachable and the cluster no longer names them. */
    public void updateEndpoints(List<Endpoint> named) {
        named.forEach(endpoint -> links.computeIfAbsent(endpoint, Link::new));
        // An agent that has just joined knows no members yet, so an empty list removes nothing.
        links.values()
                .removeIf(link -> !named.isEmpty()
                        && link.call == null
                        && !named.contains(link.endpoint)
                        && !given.contains(link.endpoint));
    }

    @Override
    public void close() {
        links.values().forEach(link -> link.channels.close());
    }

    /**
     * The call to one agent. Each call uses a new connection, because the connection of an unresponsive call can stay
     * dead for 15 minutes.
     */
    private final class Link {
        private final Endpoint endpoint;
        private Channels channels = new Channels(Optional.empty());
        private @Nullable ClientCall<PoolReport, PrimaryNews> call;
        /** The time of the next attempt, or the time at which the current call times out. */
        private long due = System.nanoTime();

        private String lastError = "";
        private boolean isRefused;

        Link(Endpoint endpoint) {
            this.endpoint = endpoint;
        }

        void checkTimeout() {
            if (System.nanoTime() - due < 0) {
                return;
            }
            if (call == null) {
                open();
            } else {
                end(CallResult.TIMED_OUT, false);
            }
        }

        private void open() {
            channels = new Channels(access.current());
            ClientCall<PoolReport, PrimaryNews> opened =
                    channels.to(endpoint).newCall(PoolServiceGrpc.getFollowPrimaryMethod(), CallOptions.DEFAULT);
            call = opened;
            due = System.nanoTime() + FIRST_MESSAGE_TIMEOUT.toNanos();
            opened.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(PrimaryNews news) {
                            post(opened, () -> receive(opened, news));
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            post(opened, () -> ended(new CallResult(endpoint, status, trailers, true)));
                        }
                    },
                    new Metadata());
            opened.request(1);
            sendReport();
        }

        /** Queues an event from a transport thread. Events of an abandoned call are dropped. */
        private void post(ClientCall<PoolReport, PrimaryNews> source, Runnable event) {
            events.add(() -> {
                if (source.equals(call)) {
                    event.run();
                }
            });
        }

        private void receive(ClientCall<PoolReport, PrimaryNews> source, PrimaryNews news) {
            if (!lastError.isEmpty()) {
                log.accept("agent " + endpoint + " is responding again");
            }
            lastError = "";
            isRefused = false;
            due = System.nanoTime() + SILENCE_TIMEOUT.toNanos();
            received.add(news);
            updateEndpoints(
                    news.getApiAddressesList().stream().map(Endpoint::parse).toList());
            sendReport();
            source.request(1);
        }

        private void ended(CallResult end) {
            boolean isOld = end.status().getCode() == Status.Code.UNIMPLEMENTED;
            end(
                    isOld
                            ? "the agent's version does not support following the primary: upgrade the agent"
                            : end.reason(),
                    end.verdict() == CallResult.Verdict.REFUSED);
        }

        private void end(String why, boolean isRefusal) {
            if (lastError.isEmpty() || isRefusal != isRefused) {
                log.accept("agent " + endpoint + ": " + why);
            }
            lastError = why;
            isRefused = isRefusal;
            call = null;
            channels.close();
            due = System.nanoTime() + (isRefusal ? RETRY_DELAY_AFTER_REFUSAL : RETRY_DELAY).toNanos();
        }

        void sendReport() {
            if (call != null) {
                call.sendMessage(report);
            }
        }
    }
}
