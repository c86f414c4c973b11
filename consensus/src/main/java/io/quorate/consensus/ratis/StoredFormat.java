package io.quorate.consensus.ratis;

import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.ClusterState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the format version that an agent must support to open this node's Raft log. An agent loads the latest snapshot
 * first and exits immediately if it does not support the snapshot's format. The snapshot thus locks out agents that
 * could not interpret the entries after it. This class is thread-safe.
 */
final class StoredFormat {
    private static final Logger LOG = LoggerFactory.getLogger(StoredFormat.class);

    private final AtomicInteger required = new AtomicInteger(ClusterState.FIRST_FORMAT_VERSION);
    private volatile int stored = ClusterState.FIRST_FORMAT_VERSION;

    /** Requires every future snapshot to have at least the given format version. */
    void require(int version) {
        required.accumulateAndGet(version, Math::max);
    }

    /** Returns the format version of the latest snapshot, or the first format version if there is no snapshot. */
    int stored() {
        return stored;
    }

    /** Returns the format version for the next snapshot. */
    int next(ClusterState state) {
        return Math.max(required.get(), state.formatVersion());
    }

    /**
     * Returns true if the latest snapshot has an earlier format than required, so that an agent that cannot interpret
     * this state could still open it.
     */
    boolean isBehind(ClusterState state) {
        return next(state) > stored;
    }

    /** Records the format version of a new latest snapshot. */
    void stored(int version) {
        require(version);
        stored = version;
    }

    /**
     * Rewrites the snapshots received from the leader with this node's format version where theirs is earlier. A
     * received snapshot must not lower the stored format.
     */
    void raise(Path arrived) throws IOException {
        int minimum = required.get();
        for (Path file : SnapshotFile.findComplete(arrived)) {
            SnapshotFile.Content content;
            try {
                content = SnapshotFile.read(file);
            } catch (IOException unreadable) {
                LOG.atWarn().log("{}; the Raft log will stop when it loads this snapshot", FailureText.of(unreadable));
                continue;
            }
            if (content.requiredFormat() < minimum) {
                SnapshotFile.write(file, content.applied(), minimum);
            }
        }
    }
}
