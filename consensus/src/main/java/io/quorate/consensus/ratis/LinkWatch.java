package io.quorate.consensus.ratis;

import io.quorate.consensus.transport.HostName;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@code log-links} thread, which probes and resets the TCP connections to other voters as
 * {@link StalledLinks} decides. It sends nothing while the leader is stable and all voters respond.
 */
final class LinkWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LinkWatch.class);
    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final Duration SILENCE = Duration.ofSeconds(2);

    /** The timeout for a probe. TCP retransmits its first packet after one second, and then waits twice as long. */
    private static final Duration PROBE_TIMEOUT = Duration.ofMillis(1200);

    private final RaftNode node;
    private final StalledLinks<RaftPeer> links = new StalledLinks<>(LinkWatch::probe, this::reconnect);
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread named = new Thread(task, "log-links");
        named.setDaemon(true);
        return named;
    });
    private long leaderSeenAt = System.nanoTime();

    LinkWatch(RaftNode node) {
        this.node = node;
    }

    void start() {
        ScheduledFuture<?> _ = thread.scheduleWithFixedDelay(
                this::check, INTERVAL.toMillis(), INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Checks the connections once. This method catches all runtime exceptions, because an exception would silently
     * cancel the scheduled task.
     */
    private void check() {
        try {
            List<RaftPeer> others = new ArrayList<>(node.otherVoters());
            if (node.isReadyLeader()) {
                others.addAll(node.listeners());
            }
            leaderSeenAt = node.hasLeader() ? System.nanoTime() : leaderSeenAt;
            boolean waitsForAll = node.isReadyLeader() || System.nanoTime() - leaderSeenAt > SILENCE.toNanos();
            List<RaftPeer> responsive = node.responsiveAmong(others, SILENCE);
            List<RaftPeer> silent = others.stream()
                    .filter(voter -> waitsForAll && !responsive.contains(voter))
                    .toList();
            links.updateTerm(node.leadership().term());
            if (node.isReadyLeader()) {
                links.forgetRefusals();
            }
            links.check(others, silent, node.hasLedFor(SILENCE) ? responsive : List.of());
        } catch (RuntimeException e) {
            LOG.atWarn().setCause(e).log("could not check the Raft connections to the other voters");
        }
    }

    static StalledLinks.ProbeResult probe(RaftPeer voter) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(HostName.socketAddress(voter.getAddress()), (int) PROBE_TIMEOUT.toMillis());
            return StalledLinks.ProbeResult.ACCEPTED;
        } catch (ConnectException refused) {
            return StalledLinks.ProbeResult.REFUSED;
        } catch (IOException lost) {
            return StalledLinks.ProbeResult.LOST;
        }
    }

    private void reconnect(RaftPeer voter) {
        LOG.atInfo().addKeyValue("voter", voter.getId()).log("a Raft voter is reachable again, reconnecting");
        node.reconnect(voter);
    }

    /** Stops the thread without waiting for a probe that is in progress. */
    @Override
    public void close() {
        thread.shutdownNow();
    }
}
