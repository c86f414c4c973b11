package io.quorate.consensus.ratis;

import io.quorate.consensus.model.ClusterState;
import java.io.IOException;
import java.io.Reader;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Inspects the files that Raft stores on disk, and is safe to use while the Raft log is running. Only {@link #initialize},
 * {@link #beforeRun}, and the methods that retire a log modify anything.
 *
 * @param path the directory given by {@link RatisSettings#directory}
 * @param cluster the name of the cluster that the directory should belong to
 * @param recovery the ID of the quorum recovery plan that created the Raft group; empty for the group created at
 *     bootstrap
 */
public record RaftDirectory(Path path, String cluster, String recovery) {
    /** The empty file with which the agent times a flush. It is unlinked at once, and {@code pg_rewind} ignores its prefix. */
    public static final String FLUSH_PROBE = "pgsql_tmp.quorate-flush";

    /** The subdirectory of {@link #path} to which {@link #retireOthers} moves obsolete Raft logs. */
    public static final String RETIRED = "over-after-recovery";

    /** The subdirectory of {@link #path} to which {@link #retireAfterMove} moves the Raft log. */
    private static final String BEFORE_MOVE = "before-move";

    /** The subdirectory of {@link #path} that retains damaged Raft logs. */
    public static final String DAMAGED = "damaged";

    private static final String LOST_AND_FOUND = "lost+found";
    static final String LOCK = "in_use.lock";
    static final String LOG = "current";
    static final String SNAPSHOTS = "sm";
    static final String METADATA = "raft-meta";
    /** The files that describe a server's run but contain no votes or log entries. */
    private static final Set<String> NO_LOG = Set.of(LOCK, LostVotes.LAST_RUN, FLUSH_PROBE);

    private static final List<String> METADATA_KEYS = List.of("term", "votedFor");

    /**
     * Returns true if the directory contains no data of any Raft group, not even a log that a quorum recovery retired.
     * This means that the node has never participated, or that its disk is not mounted or was wiped. A voter that has
     * lost its vote must not rejoin under the same incarnation. Empty directories, lost+found and the Ratis lock file
     * are ignored.
     *
     * @throws IOException if the directory could not be scanned, so that the result is unknown
     */
    public static boolean isEmpty(Path directory) throws IOException {
        return findFileExcept(Set.of(LOST_AND_FOUND), directory, _ -> false).isEmpty();
    }

    /**
     * Works like {@link #isEmpty}, but ignores the logs that {@link #retireOthers} has moved. Use this method on a node
     * that belongs to a recovered group.
     */
    public static boolean isEmptyAfterRecovery(Path directory) throws IOException {
        return findFileAfterRecovery(directory).isEmpty();
    }

    /** Returns a file that makes {@link #isEmptyAfterRecovery} false, if there is one. */
    public static Optional<Path> findFileAfterRecovery(Path directory) throws IOException {
        return findFileExcept(Set.of(LOST_AND_FOUND, RETIRED), directory, _ -> false);
    }

    /**
     * Returns true if the directory is empty, or contains only what {@link #initialize} created for this group and the
     * server has never run.
     *
     * @throws IOException if the directory could not be scanned, so that the result is unknown
     */
    public boolean isUnused() throws IOException {
        return findFileExcept(Set.of(LOST_AND_FOUND), path, this::isOwnUnusedGroup)
                .isEmpty();
    }

    /**
     * Works like {@link #isUnused}, but ignores retired logs. Use this method on a node that belongs, or may belong, to
     * a recovered group.
     */
    public boolean isUnusedAfterRecovery() throws IOException {
        return findUsedFileAfterRecovery().isEmpty();
    }

    /** Returns a file that makes {@link #isUnusedAfterRecovery} false, if there is one. */
    public Optional<Path> findUsedFileAfterRecovery() throws IOException {
        return findFileExcept(Set.of(LOST_AND_FOUND, RETIRED), path, this::isOwnUnusedGroup);
    }

    private boolean isOwnUnusedGroup(Path directory) throws IOException {
        return directory.equals(groupDirectory()) && hasNeverRun();
    }

    /**
     * Returns true if the metadata of this Raft group, which records the node's vote, is missing. A node that has
     * participated before must then not rejoin as the same voter. Other files in the directory do not count as a log of
     * this group.
     */
    public boolean isLost() {
        return Files.notExists(metadata());
    }

    /**
     * Returns true if this group's directory was initialized and its server has never run. Returns false if this is
     * unknown.
     */
    public boolean hasNeverRun() throws IOException {
        return new RaftStorageInitializer(path, groupDirectory()).hasNeverRun();
    }

    /** Recognizes a group directory that was only initialized and therefore counts as empty. */
    private interface UnusedGroupTest {
        boolean matches(Path directory) throws IOException;
    }

    private static Optional<Path> findFileExcept(Set<String> skipped, Path directory, UnusedGroupTest unusedGroup)
            throws IOException {
        if (Files.notExists(directory)) {
            return Optional.empty();
        }
        // The walk does not follow a symbolic link, and a trailing "." makes it start at the link's target.
        Path start = Files.isDirectory(directory) ? directory.resolve(".") : directory;
        List<Path> found = new ArrayList<>();
        Files.walkFileTree(start, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path visited, BasicFileAttributes attributes) throws IOException {
                String name = String.valueOf(visited.getFileName());
                boolean isSkipped = skipped.contains(name)
                        || name.equals(BEFORE_MOVE)
                        || name.equals(DAMAGED)
                        || name.equals(RaftStorageInitializer.UNFINISHED);
                return isSkipped || unusedGroup.matches(asConfigured(visited))
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (NO_LOG.contains(String.valueOf(file.getFileName()))) {
                    return FileVisitResult.CONTINUE;
                }
                found.add(asConfigured(file));
                return FileVisitResult.TERMINATE;
            }

            /* Ignores lost+found, which only root may open. The walk opens a directory before it asks whether to skip it. */
            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                if (file.endsWith(LOST_AND_FOUND)) {
                    return FileVisitResult.CONTINUE;
                }
                throw failure;
            }

            private Path asConfigured(Path visited) {
                return directory.resolve(start.relativize(visited));
            }
        });
        return found.stream().findFirst();
    }

    /**
     * Reads the snapshot and all entries that are stored on this node, including entries that are not known to be
     * committed. This is used for quorum recovery; see {@link StoredLog}.
     *
     * @throws LogStartException if the log cannot be read
     */
    public StoredLog read() throws LogStartException {
        return StoredLogReader.read(groupDirectory(), false);
    }

    /** Returns the format version that an agent must support to open this log. */
    public int storedFormat() throws IOException {
        var latest = StoredLogReader.snapshots(groupDirectory()).lastEntry();
        return latest == null
                ? ClusterState.FIRST_FORMAT_VERSION
                : SnapshotFile.read(latest.getValue()).requiredFormat();
    }

    /** Works like {@link #read} for a damaged log. It uses the latest intact snapshot, and stops at a missing entry. */
    public StoredLog readIntactPart() throws LogStartException {
        return StoredLogReader.read(groupDirectory(), true);
    }

    /**
     * Returns true if a Raft server of any group, in any process, is using the directory.
     *
     * @throws LogStartException if this cannot be determined
     */
    public boolean isInUse() throws LogStartException {
        for (Path entry : entries(path)) {
            if (isUuid(String.valueOf(entry.getFileName())) && isLocked(entry.resolve(LOCK))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isLocked(Path lock) throws LogStartException {
        if (Files.notExists(lock)) {
            return false;
        }
        // A shared lock needs no write permission, which matters if the disk has become read-only.
        try (FileChannel channel = FileChannel.open(lock, StandardOpenOption.READ);
                FileLock held = channel.tryLock(0, Long.MAX_VALUE, true)) {
            return held == null;
        } catch (OverlappingFileLockException heldByThisProcess) {
            return true;
        } catch (IOException e) {
            throw new LogStartException(
                    "could not determine whether an agent holds the lock file \"" + lock + "\": " + e, e);
        }
    }

    /**
     * Durably initializes the group's directory on a node that has never participated. This method is idempotent. If
     * the caller records only afterwards that the server may run, a missing log from then on means that the log was
     * lost.
     *
     * @throws LogStartException if the directory cannot be initialized
     */
    public void initialize() throws LogStartException {
        refuseOtherClusters();
        try {
            new RaftStorageInitializer(path, groupDirectory()).create();
        } catch (IOException e) {
            throw new LogStartException("could not create Raft directory \"" + path + "\": " + e, e);
        }
    }

    /**
     * Validates the directory and protects against double voting, immediately before the group's server starts. This
     * method never creates a log, because a log that existed a moment ago may have been moved away since.
     *
     * @throws LogStartException with a message that describes the problem and how to fix it
     */
    void beforeRun() throws LogStartException {
        check();
        try {
            SnapshotSwap.finish(groupDirectory());
            // The agent supplies the initial voters at each start. Ratis refuses to start if its copy differs.
            Files.deleteIfExists(groupDirectory().resolve(LOG).resolve("raft-meta.bootstrap"));
            LostVotes.skipTermsIfNeeded(groupDirectory());
        } catch (IOException e) {
            throw new LogStartException("could not prepare Raft directory \"" + path + "\": " + e, e);
        }
    }

    /**
     * Moves the obsolete logs of all other Raft groups to a subdirectory that no server reads, and retains them there.
     * No server may be using these logs.
     *
     * @throws LogStartException if a log cannot be moved
     */
    public void retireOthers() throws LogStartException {
        for (Path group : otherGroups()) {
            try {
                Path retired = Files.createDirectories(path.resolve(RETIRED));
                Files.move(group, retired.resolve(group.getFileName()), StandardCopyOption.ATOMIC_MOVE);
            } catch (IOException e) {
                throw new LogStartException("could not move the obsolete Raft log in \"" + group + "\": " + e, e);
            }
        }
    }

    /**
     * Moves the Raft log of a moved node to a subdirectory that no server reads. Call this only after the cluster has
     * replaced the node's Raft identity, and while no server is using the log.
     *
     * @param incarnation the Raft incarnation to which the log belongs
     */
    public void retireAfterMove(int incarnation) throws IOException {
        retire(BEFORE_MOVE, incarnation);
    }

    /** Works like {@link #retireAfterMove} for a damaged log, which is retained in {@link #DAMAGED}. */
    public void retireDamaged(int incarnation) throws IOException {
        // An interrupted repair has already created the next directory.
        if (!hasNeverRun()) {
            retire(DAMAGED, incarnation);
        }
    }

    private void retire(String subdirectory, int incarnation) throws IOException {
        if (Files.notExists(groupDirectory())) {
            return;
        }
        Path retired = Files.createDirectories(path.resolve(subdirectory));
        Files.move(
                groupDirectory(),
                retired.resolve(groupDirectory().getFileName() + "." + incarnation),
                StandardCopyOption.ATOMIC_MOVE);
        try (FileChannel directory = FileChannel.open(path, StandardOpenOption.READ)) {
            directory.force(true);
        }
    }

    /**
     * Rejects a directory that Ratis would wrongly accept, or would reject without a useful explanation.
     *
     * @throws LogStartException with a message that describes the problem and how to fix it
     */
    void check() throws LogStartException {
        refuseOtherClusters();
        if (entries(groupDirectory().resolve(LOG)).isEmpty()) {
            throw new LogStartException("there is no Raft log in \"" + groupDirectory() + "\"");
        }
        var _ = storedTerm();
    }

    private Path metadata() {
        return groupDirectory().resolve(LOG).resolve(METADATA);
    }

    /**
     * Returns the directory of this group. An additional file directly in it affects neither Ratis nor the checks in
     * this class.
     */
    public Path groupDirectory() {
        return path.resolve(RaftNames.groupUuid(cluster, recovery).toString());
    }

    /**
     * Returns the directory to which Ratis would move a removed group. It is never used, but the Ratis default is in
     * /tmp.
     */
    Path removedGroups() {
        return path.resolve("removed");
    }

    /** Returns the term in the metadata file, and checks that the file also has the vote. */
    long storedTerm() throws LogStartException {
        String problem = "Raft metadata file \"" + metadata() + "\" contains no term and vote";
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(metadata())) {
            properties.load(reader);
            // Ratis renames an empty file into place when the disk is full while it records a term or a vote.
            if (!properties.keySet().containsAll(METADATA_KEYS)) {
                throw new LogStartException(problem + ", which a full disk can cause", LogCondition.DAMAGED);
            }
            return Long.parseLong(properties.getProperty("term"));
        } catch (NoSuchFileException | CharacterCodingException | IllegalArgumentException e) {
            throw new LogStartException(
                    "could not read Raft metadata file \"" + metadata() + "\": " + e, LogCondition.DAMAGED);
        } catch (IOException e) {
            throw new LogStartException("could not read Raft metadata file \"" + metadata() + "\": " + e, e);
        }
    }

    private void refuseOtherClusters() throws LogStartException {
        List<Path> others = otherGroups();
        if (!others.isEmpty()) {
            throw new LogStartException("Raft directory \"" + path
                    + "\" belongs to another cluster, or to another Raft group of this cluster (group "
                    + others.get(0).getFileName() + "): cluster \"" + cluster + "\" needs its own directory");
        }
    }

    /** Returns true if the directory has the log of another Raft group, which has not been retired yet. */
    public boolean hasOtherGroup() throws IOException {
        try {
            return !otherGroups().isEmpty();
        } catch (LogStartException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private List<Path> otherGroups() throws LogStartException {
        return entries(path).stream()
                .filter(entry -> isUuid(String.valueOf(entry.getFileName())) && !entry.equals(groupDirectory()))
                .toList();
    }

    private static boolean isUuid(String name) {
        try {
            return UUID.fromString(name).toString().equals(name);
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static List<Path> entries(Path directory) throws LogStartException {
        if (Files.notExists(directory)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        } catch (IOException e) {
            throw new LogStartException("could not read Raft directory \"" + directory + "\": " + e, e);
        }
    }
}
