package io.quorate.agent.core.loop;

import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.StandbyProgress;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Tracks, for one run of a primary, how long each standby has been disconnected, stalled or caught up. Confined to the
 * loop thread.
 */
final class StandbyTimers {
    private final LongSupplier nanoTime;
    private final Map<NodeId, Timers> tracks = new TreeMap<>();

    StandbyTimers(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Updates the timers from an observation of the primary.
     *
     * @param end the end of the primary's WAL in that observation
     */
    void update(Replication replication, Epoch epoch, Set<NodeId> standbys, Lsn end) {
        for (NodeId node : standbys) {
            Optional<StandbyProgress> progress = replication.standbys().stream()
                    .filter(each -> each.node().equals(node) && each.epoch().equals(epoch))
                    .max(Comparator.comparing(each -> each.flushed().orElse(new Lsn(0))));
            track(node).update(progress, end);
        }
    }

    Duration notConnectedFor(NodeId node) {
        return track(node).notConnected.elapsed();
    }

    /** Updates and returns how long the node has been unable to give a promise on which an election could rely. */
    Duration unableFor(NodeId node, boolean isUnable) {
        track(node).unable.track(isUnable);
        return track(node).unable.elapsed();
    }

    Duration notProgressingFor(NodeId node) {
        return track(node).notProgressing.elapsed();
    }

    /** Returns true if the standby is disconnected, or has been stalled for the given time. */
    boolean isInterrupted(NodeId node, Duration stall) {
        return track(node).notConnected.isRunning() || notProgressingFor(node).compareTo(stall) >= 0;
    }

    Duration caughtUpFor(NodeId node) {
        return track(node).caughtUp.elapsed();
    }

    private Timers track(NodeId node) {
        return tracks.computeIfAbsent(node, absent -> new Timers(nanoTime));
    }

    private static final class Timers {
        private final Stopwatch notConnected;
        private final Stopwatch notProgressing;
        private final Stopwatch caughtUp;
        private final Stopwatch unable;
        private Optional<Lsn> flushed = Optional.empty();

        Timers(LongSupplier nanoTime) {
            notConnected = new Stopwatch(nanoTime);
            notProgressing = new Stopwatch(nanoTime);
            caughtUp = new Stopwatch(nanoTime);
            unable = new Stopwatch(nanoTime);
            notConnected.restart();
        }

        void update(Optional<StandbyProgress> progress, Lsn end) {
            boolean isConnected = progress.isPresent();
            notConnected.track(!isConnected);
            Optional<Lsn> now = progress.flatMap(StandbyProgress::flushed);
            boolean isBehind = isConnected && now.filter(at -> !end.isAfter(at)).isEmpty();
            if (!now.equals(flushed)) {
                notProgressing.stop();
            }
            notProgressing.track(isBehind);
            flushed = now;
            caughtUp.track(progress.filter(StandbyProgress::isStreaming).isPresent()
                    && now.filter(at -> end.bytesSince(at) < StandbySelection.CAUGHT_UP_LAG_BYTES)
                            .isPresent());
        }
    }
}
