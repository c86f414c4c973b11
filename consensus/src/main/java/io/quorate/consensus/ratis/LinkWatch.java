package io.quorate.consensus.ratis;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread {@code log-links}: does what {@link StalledLinks} says, with real sockets. While a leader stays and everybody answers it sends nothing. */
final class LinkWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LinkWatch.class);
    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final Duration SILENCE = Duration.ofSeconds(2);

    /** TCP repeats its first packet after a second, and then waits twice as long. */
    private static final Duration KNOCK = Duration.ofMillis(1200);

    private final RaftNode node;
    private final StalledLinks<RaftPeer> links = new StalledLinks<>(LinkWatch::knock, this::connectAnew);
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread named = new Thread(task, "log-links");
        named.setDaemon(true);
        return named;
    });
    private long ledAt = System.nanoTime();

    LinkWatch(RaftNode node) {
        this.node = node;
    }

    void start() {
        ScheduledFuture<?> unused = thread.scheduleWithFixedDelay(
                this::look, INTERVAL.toMillis(), INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** The outermost frame of the thread: an exception would silently end the schedule. */
    private void look() {
        try {
            List<RaftPeer> others = node.otherVoters();
            ledAt = node.hasLeader() ? System.nanoTime() : ledAt;
            boolean waitsForAll = node.isReadyLeader() || System.nanoTime() - ledAt > SILENCE.toNanos();
            List<RaftPeer> heard = node.heardAmong(others, SILENCE);
            List<RaftPeer> silent = others.stream()
                    .filter(voter -> waitsForAll && !heard.contains(voter))
                    .toList();
            links.inTerm(node.leadership().term());
            links.look(others, silent, node.hasLedFor(SILENCE) ? heard : List.of());
        } catch (RuntimeException e) {
            LOG.atWarn().setCause(e).log("the connections to the other voters could not be looked after");
        }
    }

    private static StalledLinks.Knock knock(RaftPeer voter) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(addressOf(voter), (int) KNOCK.toMillis());
            return StalledLinks.Knock.ACCEPTED;
        } catch (ConnectException refused) {
            return StalledLinks.Knock.REFUSED;
        } catch (IOException lost) {
            return StalledLinks.Knock.LOST;
        }
    }

    /** Host and port, as gRPC reads them: an address of IPv6 stands in brackets. */
    private static InetSocketAddress addressOf(RaftPeer voter) {
        String address = voter.getAddress();
        int colon = address.lastIndexOf(':');
        return new InetSocketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    }

    /** Ratis gives the old connections 3 s to end by themselves, unless its caller has been interrupted. */
    private void connectAnew(RaftPeer voter) {
        LOG.atInfo().addKeyValue("voter", voter.getId()).log("a voter is in reach again: connecting anew");
        Thread.currentThread().interrupt();
        try {
            node.connectAnew(voter);
        } finally {
            Thread.interrupted();
        }
    }

    /** Does not wait for a knock that is under way. */
    @Override
    public void close() {
        thread.shutdownNow();
    }
}
