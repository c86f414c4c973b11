package io.quorate.consensus.ratis;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a follower connected to the other followers. Ratis opens these connections only when an election begins. On a
 * busy host, the TLS handshake then takes so long that the other follower also becomes a candidate. The vote is split,
 * and the second election can end after the lease.
 */
final class ElectionLinks implements AutoCloseable {
    static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(ElectionLinks.class);

    private final RaftNode node;
    private final Set<RaftPeer> failed = new HashSet<>();
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("log-election-links").daemon().factory());

    ElectionLinks(RaftNode node) {
        this.node = node;
    }

    void start() {
        var _ = thread.scheduleWithFixedDelay(
                this::connectAll, INTERVAL.toMillis(), INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Catches all runtime exceptions, because an exception would silently cancel the scheduled task. */
    private void connectAll() {
        try {
            failed.retainAll(node.otherVoters());
            for (RaftPeer follower : node.fellowFollowers()) {
                if (!thread.isShutdown() && isWorthTrying(follower)) {
                    connect(follower);
                }
            }
        } catch (RuntimeException e) {
            LOG.atWarn().setCause(e).log("could not open the Raft connections to the other followers");
        }
    }

    /** A request that is stuck in a network partition would delay the votes behind it, so a separate socket goes first. */
    private boolean isWorthTrying(RaftPeer follower) {
        return !failed.contains(follower) || LinkWatch.probe(follower) == StalledLinks.ProbeResult.ACCEPTED;
    }

    /**
     * Discards a connection that has failed, because gRPC would otherwise back off and fail the requests of the next
     * election. Once an election has begun, the connection is in use, and {@link LinkWatch} looks after it.
     */
    private void connect(RaftPeer follower) {
        try {
            node.ping(follower);
            failed.remove(follower);
        } catch (IOException e) {
            failed.add(follower);
            LOG.atDebug().addKeyValue("voter", follower.getId()).setCause(e).log("a Raft follower did not respond");
            if (node.fellowFollowers().contains(follower)) {
                node.reconnect(follower);
            }
        }
    }

    /** Stops the thread without waiting for a request that is in progress. */
    @Override
    public void close() {
        thread.shutdownNow();
    }
}
