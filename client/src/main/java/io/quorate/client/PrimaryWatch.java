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
 * Keeps a call to every agent, those that were given and those that they name, and hears where clients can write. What breaks is tried again
 * for ever. For one thread, which has to ask for {@link #next} at least every second: agents take a follower that is silent for gone.
 */
public final class PrimaryWatch implements AutoCloseable {
    private static final Duration LONGEST_SILENCE = Duration.ofSeconds(5);
    /** A connection has to be made before, by TLS, and each host may be busy. */
    private static final Duration FOR_FIRST_NEWS = Duration.ofSeconds(20);

    private static final Duration AGAIN = Duration.ofMillis(500);
    private static final Duration AGAIN_AFTER_REFUSAL = Duration.ofSeconds(5);

    private final List<Endpoint> given;
    private final Optional<Access> access;
    private final Consumer<String> say;
    private final Map<Endpoint, Link> links = new LinkedHashMap<>();
    /** At most two for each call: the next message is asked for when one has been taken. */
    private final BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();

    private final List<PrimaryNews> heard = new ArrayList<>();
    private PoolReport report = PoolReport.getDefaultInstance();

    /**
     * @param given at least one
     * @param access empty for agents that speak plaintext
     * @param say told of agents that are lost, and back
     */
    public PrimaryWatch(List<Endpoint> given, Optional<Access> access, Consumer<String> say) {
        this.given = given;
        this.access = access;
        this.say = say;
        given.forEach(endpoint -> links.put(endpoint, new Link(endpoint)));
    }

    /** What agents are told from now on; at once, if it is new. */
    public void report(PoolReport latest) {
        if (!latest.equals(report)) {
            report = latest;
            links.values().forEach(Link::sendReport);
        }
    }

    /** All that has come, as soon as there is something; nothing after this time. */
    public List<PrimaryNews> next(Duration patience) throws InterruptedException {
        Runnable event = events.poll(patience.toNanos(), TimeUnit.NANOSECONDS);
        for (; event != null; event = events.poll()) {
            event.run();
        }
        links.values().forEach(Link::tend);
        List<PrimaryNews> news = List.copyOf(heard);
        heard.clear();
        return news;
    }

    /** Why every agent has said no, in the words of one; empty while one may still say yes. */
    public Optional<String> refusal() {
        return links.values().stream().allMatch(link -> link.isRefused)
                ? links.values().stream().findFirst().map(link -> link.endpoint + ": " + link.trouble)
                : Optional.empty();
    }

    private void learn(List<String> addresses) {
        List<Endpoint> named = addresses.stream().map(Endpoint::parse).toList();
        named.forEach(endpoint -> links.computeIfAbsent(endpoint, Link::new));
        // An agent that has just joined knows no members yet.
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

    /** To one agent. Each call has a connection of its own: that of a silent one may lead nowhere for a quarter of an hour. */
    private final class Link {
        private final Endpoint endpoint;
        private final Channels channels = new Channels(access);
        private @Nullable ClientCall<PoolReport, PrimaryNews> call;
        /** Of the next attempt, or of the end of the present one. */
        private long due = System.nanoTime();

        private String trouble = "";
        private boolean isRefused;

        Link(Endpoint endpoint) {
            this.endpoint = endpoint;
        }

        void tend() {
            if (System.nanoTime() - due < 0) {
                return;
            }
            if (call == null) {
                open();
            } else {
                end(CallEnd.LATE, false);
            }
        }

        private void open() {
            ClientCall<PoolReport, PrimaryNews> opened =
                    channels.to(endpoint).newCall(PoolServiceGrpc.getFollowPrimaryMethod(), CallOptions.DEFAULT);
            call = opened;
            due = System.nanoTime() + FOR_FIRST_NEWS.toNanos();
            opened.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(PrimaryNews news) {
                            post(opened, () -> hear(opened, news));
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            post(opened, () -> ended(new CallEnd(endpoint, status, trailers, true)));
                        }
                    },
                    new Metadata());
            opened.request(1);
            sendReport();
        }

        /** From a thread of the transport. What comes of a call that was given up is dropped. */
        private void post(ClientCall<PoolReport, PrimaryNews> of, Runnable event) {
            events.add(() -> {
                if (of.equals(call)) {
                    event.run();
                }
            });
        }

        private void hear(ClientCall<PoolReport, PrimaryNews> of, PrimaryNews news) {
            if (!trouble.isEmpty()) {
                say.accept("agent " + endpoint + " answers");
            }
            trouble = "";
            isRefused = false;
            due = System.nanoTime() + LONGEST_SILENCE.toNanos();
            heard.add(news);
            learn(news.getApiAddressesList());
            sendReport();
            of.request(1);
        }

        private void ended(CallEnd end) {
            boolean isOld = end.status().getCode() == Status.Code.UNIMPLEMENTED;
            end(
                    isOld ? "is of a release that knows no followers: upgrade it" : end.reason(),
                    end.verdict() == CallEnd.Verdict.REFUSED);
        }

        private void end(String why, boolean isRefusal) {
            if (trouble.isEmpty() || isRefusal != isRefused) {
                say.accept("agent " + endpoint + ": " + why);
            }
            trouble = why;
            isRefused = isRefusal;
            call = null;
            channels.close();
            due = System.nanoTime() + (isRefusal ? AGAIN_AFTER_REFUSAL : AGAIN).toNanos();
        }

        void sendReport() {
            if (call != null) {
                call.sendMessage(report);
            }
        }
    }
}
