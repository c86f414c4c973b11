package io.quorate.agent.feature.detach;

import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.consensus.log.AppliedState;
import io.quorate.consensus.log.ClusterLog;
import io.quorate.consensus.model.ClusterRelease;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the agent exit after its cluster has been detached. Runs on the thread {@code release}. The detach is first
 * recorded for the next agent. The agent then keeps running for a while, because the other nodes can learn of the
 * detach only while a majority is running, and clients may ask for the result. Until then, it saves the settings that
 * the adoption recorded, while the Raft log still has them.
 */
public final class DetachWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DetachWatch.class);
    /**
     * How long the lease holder's agent keeps running. In this time, a Raft follower is notified of the commit several
     * times. The time is short because the operator is waiting.
     */
    private static final Duration HOLDER_EXIT_DELAY = Duration.ofSeconds(3);

    private static final Duration OTHER_EXIT_DELAY = Duration.ofSeconds(15);

    private final NodeId self;
    private final Supplier<AppliedState> log;
    private final DetachFile file;
    private final Runnable exitAgent;
    private final LongSupplier nanoTime;
    private Optional<Long> since = Optional.empty();

    DetachWatch(NodeId self, Supplier<AppliedState> log, DetachFile file, Runnable exitAgent, LongSupplier nanoTime) {
        this.self = self;
        this.log = log;
        this.file = file;
        this.exitAgent = exitAgent;
        this.nanoTime = nanoTime;
    }

    /**
     * Starts watching the Raft log for the end of the cluster.
     *
     * @param exitAgent makes the agent exit and leaves PostgreSQL untouched; may be called repeatedly
     */
    public static DetachWatch start(
            Scheduler scheduler, NodeId self, ClusterLog log, DetachFile file, Runnable exitAgent) {
        DetachWatch watch = new DetachWatch(self, log::applied, file, exitAgent, System::nanoTime);
        scheduler.start(Task.DETACH, watch::poll);
        return watch;
    }

    synchronized boolean poll() throws IOException {
        recordDetach();
        if (since.isEmpty()) {
            file.adoptionSettings().saveFrom(log.get().state().settingsVersions());
            return true;
        }
        boolean isHere = log.get().state().release().orElseThrow().holder().equals(self);
        Duration elapsed = Duration.ofNanos(nanoTime.getAsLong() - since.get());
        if (elapsed.compareTo(isHere ? HOLDER_EXIT_DELAY : OTHER_EXIT_DELAY) >= 0) {
            exitAgent.run();
        }
        return false;
    }

    /** Records the detach in the state directory, once, as soon as the Raft log shows it. */
    private synchronized void recordDetach() throws IOException {
        ClusterState state = log.get().state();
        if (state.isDetached() && since.isEmpty()) {
            ClusterRelease release = state.release().orElseThrow();
            boolean isHere = release.holder().equals(self);
            file.write(new DetachFile.Note(release.holder(), release.requestedBy(), isHere, false));
            since = Optional.of(nanoTime.getAsLong());
            LOG.atInfo()
                    .addKeyValue("node", self)
                    .addKeyValue("holder", release.holder())
                    .addKeyValue("requested_by", release.requestedBy())
                    .log("the cluster was detached: this agent will exit and must not be restarted");
        }
    }

    /** Records the detach, in case the agent is stopped immediately after it. */
    @Override
    public void close() throws IOException {
        recordDetach();
    }
}
