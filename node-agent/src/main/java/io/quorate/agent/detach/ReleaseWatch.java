package io.quorate.agent.detach;

import io.quorate.agent.os.PeriodicTask;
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
 * Has the agent leave when its cluster has ended, on the thread {@code release}. First it is written down for the next agent. Then this one stays
 * for a while: the others learn of the end only while a majority is left to tell it, and people ask what came of it.
 */
public final class ReleaseWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReleaseWatch.class);
    private static final Duration INTERVAL = Duration.ofMillis(500);
    /** A follower hears of what was agreed on several times in this time. The owner waits for it. */
    private static final Duration HOLDER_STAYS = Duration.ofSeconds(3);

    private static final Duration OTHERS_STAY = Duration.ofSeconds(15);

    private final NodeId self;
    private final Supplier<AppliedState> log;
    private final ReleaseFile file;
    private final Runnable leave;
    private final LongSupplier nanoTime;
    private final PeriodicTask task = PeriodicTask.of("release", this::look, ReleaseWatch::logFailure);
    private Optional<Long> since = Optional.empty();

    ReleaseWatch(NodeId self, Supplier<AppliedState> log, ReleaseFile file, Runnable leave, LongSupplier nanoTime) {
        this.self = self;
        this.log = log;
        this.file = file;
        this.leave = leave;
        this.nanoTime = nanoTime;
    }

    /** @param leave ends the agent, and leaves PostgreSQL as it is; may be called again */
    public static ReleaseWatch start(NodeId self, ClusterLog log, ReleaseFile file, Runnable leave) {
        ReleaseWatch watch = new ReleaseWatch(self, log::applied, file, leave, System::nanoTime);
        watch.task.start(INTERVAL, INTERVAL);
        return watch;
    }

    private static void logFailure(Exception e) {
        LOG.atError().setCause(e).log("the end of the cluster could not be written down; the next attempt follows");
    }

    synchronized void look() throws IOException {
        writeDown();
        if (since.isEmpty()) {
            return;
        }
        boolean isHere = log.get().state().release().orElseThrow().holder().equals(self);
        Duration elapsed = Duration.ofNanos(nanoTime.getAsLong() - since.get());
        if (elapsed.compareTo(isHere ? HOLDER_STAYS : OTHERS_STAY) >= 0) {
            leave.run();
        }
    }

    /** Once, as soon as the log tells. */
    private synchronized void writeDown() throws IOException {
        ClusterState state = log.get().state();
        if (state.isReleased() && since.isEmpty()) {
            ClusterRelease release = state.release().orElseThrow();
            boolean isHere = release.holder().equals(self);
            file.write(new ReleaseFile.Note(release.holder(), release.requestedBy(), isHere, false));
            since = Optional.of(nanoTime.getAsLong());
            LOG.atInfo()
                    .addKeyValue("node", self)
                    .addKeyValue("holder", release.holder())
                    .addKeyValue("requested_by", release.requestedBy())
                    .log("the cluster has ended: this agent leaves, and none is to come back");
        }
    }

    /** An agent that is stopped right after the end has to know of it, too. */
    @Override
    public void close() throws IOException {
        task.close();
        writeDown();
    }
}
