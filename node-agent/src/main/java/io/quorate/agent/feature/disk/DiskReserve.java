package io.quorate.agent.feature.disk;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.os.Volume;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maintains the reserve file on one volume. Not thread-safe. */
public final class DiskReserve {
    /** The name of the file, in the state directory or in the directory of the Raft group. */
    public static final String FILE = "disk-reserve";

    private static final Logger LOG = LoggerFactory.getLogger(DiskReserve.class);
    private static final long MAX_SIZE = 256L << 20;
    private static final long FOR_STATE_FILES = 16L << 20;

    private final Path directory;
    private final ReserveFile file;
    private final ReservePolicy base;
    private boolean hasWarned;
    private boolean isSettled;

    private DiskReserve(Path directory, Path home, ReservePolicy policy) {
        this.directory = directory;
        this.file = new ReserveFile(home.resolve(FILE));
        this.base = policy;
    }

    /**
     * Creates the reserve for the volume of the Raft log.
     *
     * @param home an existing directory on the same volume, which receives the file
     */
    public static DiskReserve forRaftLog(Path raftDirectory, Path home, long minFreeSpace) {
        return new DiskReserve(raftDirectory, home, new ReservePolicy(Math.min(MAX_SIZE, minFreeSpace), minFreeSpace));
    }

    /** Creates the reserve of a state directory that is not on the volume of the Raft log. */
    public static DiskReserve forStateFiles(Path stateDirectory) {
        return new DiskReserve(stateDirectory, stateDirectory, new ReservePolicy(FOR_STATE_FILES, FOR_STATE_FILES));
    }

    /** The volume and the reserve as they were before a step. */
    public record State(Volume volume, long reserveBytes, long minFreeBytes, long forServerStart) {
        /** Returns whether PostgreSQL must stop writing, so that the rest of the reserve remains for the Raft log. */
        public boolean isDownToAgentShare() {
            return ReservePolicy.isDownToAgentShare(reserveBytes, volume.freeBytes());
        }

        /** Returns whether the next write of Raft may fail, even with all of the reserve. */
        public boolean isExhausted() {
            return volume.freeBytes() + reserveBytes < ReservePolicy.RAFT_MINIMUM;
        }

        public boolean allowsServerStart() {
            return volume.freeBytes() >= forServerStart;
        }

        public Optional<HealthIssue> issue() {
            if (volume.freeBytes() < minFreeBytes) {
                return Optional.of(HealthCondition.DISK_CRITICAL.issue(describe()));
            }
            return volume.isLow() || volume.freeBytes() < 2 * minFreeBytes
                    ? Optional.of(HealthCondition.DISK_LOW.issue(describe()))
                    : Optional.empty();
        }

        public String describe() {
            return volume.describe() + " (minimum " + Volume.megabytes(minFreeBytes) + "), and the agent has "
                    + Volume.megabytes(reserveBytes) + " in reserve";
        }
    }

    /** Releases as much of the reserve as the agent needs to start. This method never creates the file. */
    public State release() throws IOException {
        // The full size depends on the WAL segment size, which is not known yet.
        return step(new ReservePolicy(Long.MAX_VALUE, base.minFree()), false, false);
    }

    /**
     * Releases or restores one step of the reserve.
     *
     * @param isServerStarting PostgreSQL has its WAL on this volume, and is about to be started or promoted
     * @param walSegmentBytes the size of the WAL segments to reserve space for; 0 for the default
     */
    public State adjust(boolean isServerStarting, long walSegmentBytes) throws IOException {
        return step(base.withWalSegments(walSegmentBytes), isServerStarting, true);
    }

    /** Returns true if the last step found a complete reserve, and more free space than a disk can fill in a second. */
    public boolean isSettled() {
        return isSettled;
    }

    private State step(ReservePolicy policy, boolean isServerStarting, boolean mayGrow) throws IOException {
        isSettled = false;
        Volume volume = Volume.of(directory);
        long size = file.size();
        long next = policy.nextSize(size, volume.freeBytes(), isServerStarting);
        try {
            if (next < size) {
                file.shrinkTo(next);
                LOG.atWarn().log("released {} kB of the disk reserve: {}", (size - next) >> 10, volume.describe());
            } else if (next > size && mayGrow) {
                file.grow(next - size);
            }
            hasWarned = false;
            isSettled = policy.isSettled(size, volume.freeBytes());
        } catch (IOException e) {
            if (!hasWarned) {
                LOG.atWarn().setCause(e).log("could not resize the disk reserve {}", file.path());
            }
            hasWarned = true;
            // A reserve that cannot be released protects nothing.
            return new State(volume, 0, policy.minFree(), policy.forServerStart());
        }
        return new State(volume, size, policy.minFree(), policy.forServerStart());
    }
}
