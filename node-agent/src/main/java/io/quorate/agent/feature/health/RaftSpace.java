package io.quorate.agent.feature.health;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.core.loop.AgentLoop;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.feature.disk.DiskReserve;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.ratis.RaftDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps disk space available for the Raft log and the state files. A volume that is full while Raft persists a vote leaves the node unable to
 * start again. The volumes of all nodes usually fill up together, so the agent gives up as late as it can:
 *
 * <ol>
 *   <li>It releases its {@link DiskReserve} in small steps.
 *   <li>When only its own share of the reserve is left, it kills PostgreSQL, and continues to vote and to report.
 *   <li>When the reserve is used up, it exits.
 * </ol>
 */
public final class RaftSpace implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftSpace.class);

    private final AgentConfig config;
    private final RaftDirectory directory;
    private final Watch raft = new Watch();
    private final Watch state = new Watch();
    private volatile boolean hasStoppedServer;
    private Optional<Long> walSegmentBytes = Optional.empty();

    /**
     * Creates the disk space monitor without starting it.
     *
     * @param recovery the name of the quorum recovery that created the Raft group; empty for the first group
     */
    public RaftSpace(AgentConfig config, String recovery) {
        this.config = config;
        this.directory = new RaftDirectory(config.directories().raft(), config.cluster(), recovery);
    }

    /**
     * Releases reserved disk space before the agent writes its first file. The Raft group is not known yet, so every
     * group's directory is searched for the reserve.
     *
     * @return the reason why Raft must not be started, or empty if there is enough space
     */
    public static Optional<String> prepareStart(AgentConfig config) {
        try {
            return releaseForStart(config);
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("could not check the free disk space");
            return Optional.empty();
        }
    }

    private static Optional<String> releaseForStart(AgentConfig config) throws IOException {
        Path raft = config.directories().raft();
        Path state = config.directories().state();
        long minimum = config.raft().minFreeSpaceBytes();
        if (!Files.isDirectory(raft)) {
            return Optional.empty();
        }
        Path home = state;
        if (!isOneVolume(raft, state)) {
            var _ = DiskReserve.forStateFiles(state).release();
            try (Stream<Path> groups = Files.list(raft)) {
                home = groups.filter(group -> Files.exists(group.resolve(DiskReserve.FILE)))
                        .findFirst()
                        .orElse(raft);
            }
        }
        return Optional.of(DiskReserve.forRaftLog(raft, home, minimum).release())
                .filter(DiskReserve.State::isExhausted)
                .map(RaftSpace::noSpace);
    }

    private static String noSpace(DiskReserve.State found) {
        return "no disk space is left for the Raft log: " + found.describe();
    }

    private static boolean isOneVolume(Path one, Path other) throws IOException {
        return Volume.device(one) == Volume.device(other);
    }

    /**
     * Starts checking the Raft volume and the state volume.
     *
     * @param isServerStarting returns whether PostgreSQL is about to be started or promoted
     */
    public void start(AgentLoop loop, BooleanSupplier isServerStarting) {
        raft.start(() -> checkRaft(loop, isServerStarting));
        state.start(() -> checkState(isServerStarting));
    }

    /**
     * Adjusts the reserve on the Raft volume, and kills PostgreSQL or stops the agent if space runs out. A reserve
     * inside the Raft directory is placed in the group's subdirectory, because a file anywhere else would make an empty
     * Raft directory appear used.
     */
    private Optional<HealthIssue> checkRaft(AgentLoop loop, BooleanSupplier isServerStarting) throws IOException {
        if (raft.reserve.isEmpty()) {
            Path stateDirectory = config.directories().state();
            Path home = isOneVolume(directory.path(), stateDirectory) ? stateDirectory : directory.groupDirectory();
            raft.reserve = Optional.of(
                    DiskReserve.forRaftLog(directory.path(), home, config.raft().minFreeSpaceBytes()));
            removeOtherReserves(home);
        }
        DiskReserve.State found = raft.reserve
                .orElseThrow()
                .adjust(
                        !hasStoppedServer && isServerStarting.getAsBoolean() && holdsWal(directory.path()),
                        walSegmentBytes());
        if (found.isExhausted()) {
            loop.fence(noSpace(found));
        } else if (hasStoppedServer && found.allowsServerStart()) {
            loop.fence(
                    "disk space is available again, so the agent is exiting and will start PostgreSQL after its restart: "
                            + found.describe());
        } else if (!hasStoppedServer
                && found.isDownToAgentShare()
                && config.postgres().isPresent()) {
            hasStoppedServer = true;
            boolean isGone = loop.killServer();
            LOG.atError()
                    .addKeyValue("gone", isGone)
                    .log("killed PostgreSQL to protect the Raft log: {}", found.describe());
        }
        return hasStoppedServer ? Optional.of(HealthCondition.STOPPED_FOR_DISK.issue(found.describe())) : found.issue();
    }

    /** Removes the reserves of groups that a quorum recovery has retired, and one that was left when the volumes were merged. */
    private void removeOtherReserves(Path home) throws IOException {
        List<Path> homes = new ArrayList<>(List.of(directory.groupDirectory()));
        for (String name : List.of(RaftDirectory.RETIRED, RaftDirectory.DAMAGED)) {
            Path retired = directory.path().resolve(name);
            if (Files.isDirectory(retired)) {
                try (Stream<Path> groups = Files.list(retired)) {
                    groups.filter(Files::isDirectory).forEach(homes::add);
                }
            }
        }
        homes.remove(home);
        for (Path other : homes) {
            Files.deleteIfExists(other.resolve(DiskReserve.FILE));
        }
    }

    private Optional<HealthIssue> checkState(BooleanSupplier isServerStarting) throws IOException {
        Path stateDirectory = config.directories().state();
        if (state.reserve.isEmpty()) {
            if (isOneVolume(directory.path(), stateDirectory)) {
                // The reserve of the Raft log also serves the state files, for as long as this agent runs.
                state.task.ifPresent(TaskRunner::stopAfterCurrentRun);
                return Optional.empty();
            }
            state.reserve = Optional.of(DiskReserve.forStateFiles(stateDirectory));
        }
        return state.reserve
                .orElseThrow()
                .adjust(isServerStarting.getAsBoolean() && holdsWal(stateDirectory), 0)
                .issue();
    }

    /** Returns the size of the WAL segments on the Raft volume, or 0. It is read only once, because the data volume may hang. */
    private long walSegmentBytes() {
        Optional<Path> wal = config.postgres().map(server -> server.data().resolve("pg_wal"));
        try {
            if (walSegmentBytes.isEmpty() && wal.filter(Files::isDirectory).isPresent()) {
                walSegmentBytes = holdsWal(directory.path())
                        ? new WalSegments(wal.orElseThrow()).storedSegmentSize()
                        : Optional.of(0L);
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.atDebug().setCause(e).log("could not determine the WAL segment size, will retry");
        }
        return walSegmentBytes.orElse(0L);
    }

    private boolean holdsWal(Path other) throws IOException {
        Optional<Path> wal = config.postgres().map(server -> server.data().resolve("pg_wal"));
        return wal.isPresent() && isOneVolume(wal.get(), other);
    }

    /** Returns the disk space issues from the latest check. This method may be called from any thread. */
    public List<HealthIssue> issues() {
        return Stream.concat(raft.issue.stream(), state.issue.stream()).toList();
    }

    /** Returns true if PostgreSQL was killed for lack of disk space. This agent process does not start it again. */
    public boolean hasStoppedServer() {
        return hasStoppedServer;
    }

    @Override
    public void close() {
        // An interrupt would close the reserve file in the middle of a step.
        raft.task.ifPresent(TaskRunner::stopAfterCurrentRun);
        state.task.ifPresent(TaskRunner::stopAfterCurrentRun);
    }

    @FunctionalInterface
    private interface Check {
        Optional<HealthIssue> run() throws IOException;
    }

    /**
     * Holds the reserve and the latest result for one volume. Each volume has its own task, so that a hanging state
     * directory does not delay the reserve of the Raft log.
     */
    private static final class Watch {
        private Optional<DiskReserve> reserve = Optional.empty();
        private volatile Optional<HealthIssue> issue = Optional.empty();
        private volatile Optional<TaskRunner> task = Optional.empty();

        void start(Check check) {
            TaskRunner polling = new TaskRunner(Task.DISK_RESERVE, () -> {
                issue = check.run();
                return reserve.filter(DiskReserve::isSettled).isPresent();
            });
            task = Optional.of(polling);
            polling.start();
        }
    }
}
