package io.quorate.consensus.ratis;

import java.io.IOException;
import java.io.Reader;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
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
 * What Raft keeps on disk, looked at from outside; safe to use while the log is running. Only {@link #begin}, {@link
 * #beforeRun} and {@link #retireOthers} change anything.
 *
 * @param path the directory that {@link RatisSettings#directory} names
 * @param cluster name of the cluster that the directory should belong to
 * @param recovery names the order of recovery that made the group; empty for the group of the founding
 */
public record RaftDirectory(Path path, String cluster, String recovery) {
    /** Where {@link #retireOthers} puts logs: beneath {@link #path}. */
    public static final String RETIRED = "over-after-recovery";

    private static final String LOST_AND_FOUND = "lost+found";
    static final String LOCK = "in_use.lock";
    static final String LOG = "current";
    static final String SNAPSHOTS = "sm";
    static final String METADATA = "raft-meta";
    /** What says something of a server, and nothing of what it has voted for. */
    private static final Set<String> NO_LOG = Set.of(LOCK, LostVotes.LAST_RUN);

    private static final List<String> METADATA_KEYS = List.of("term", "votedFor");

    /**
     * True when it holds nothing of any group, logs that a recovery of the quorum has put aside among them: this node has never taken
     * part, or its disk is not mounted, or was wiped. A voter that forgot its vote must not come back under the same incarnation.
     * Empty directories, a file system's lost+found and Ratis's lock are nothing.
     *
     * @throws IOException when it could not be looked through, which is no answer
     */
    public static boolean isEmpty(Path directory) throws IOException {
        return anythingBut(Set.of(LOST_AND_FOUND), directory, unused -> false).isEmpty();
    }

    /** The same for a node that takes part in a recovered group: what {@link #retireOthers} has put aside does not count. */
    public static boolean isEmptyAfterRecovery(Path directory) throws IOException {
        return anythingAfterRecovery(directory).isEmpty();
    }

    /** A file for which {@link #isEmptyAfterRecovery} is false. */
    public static Optional<Path> anythingAfterRecovery(Path directory) throws IOException {
        return anythingBut(Set.of(LOST_AND_FOUND, RETIRED), directory, unused -> false);
    }

    /**
     * Holds nothing but, perhaps, what {@link #begin} has made for this very group, whose server has never run.
     *
     * @throws IOException when it could not be looked through, which is no answer
     */
    public boolean isUnused() throws IOException {
        return anythingBut(Set.of(LOST_AND_FOUND), path, this::isOwnBeginning).isEmpty();
    }

    /** The same for a node that takes part in a recovered group, or may do so. */
    public boolean isUnusedAfterRecovery() throws IOException {
        return anythingUsedAfterRecovery().isEmpty();
    }

    /** A file for which {@link #isUnusedAfterRecovery} is false. */
    public Optional<Path> anythingUsedAfterRecovery() throws IOException {
        return anythingBut(Set.of(LOST_AND_FOUND, RETIRED), path, this::isOwnBeginning);
    }

    private boolean isOwnBeginning(Path directory) throws IOException {
        return directory.equals(groupDirectory()) && hasNeverRun();
    }

    /**
     * A node that has taken part lacks the log of this very group, or what says whom it has voted for: it must not come back as the same voter.
     * Whatever else lies in the directory is no log of this group's.
     */
    public boolean isLost() {
        return Files.notExists(metadata());
    }

    /** The directory of this group was made, and its server has never run. False when that is not known. */
    public boolean hasNeverRun() throws IOException {
        return new RaftBeginning(path, groupDirectory()).hasNeverRun();
    }

    /** Which directories are nothing. */
    private interface Beginning {
        boolean isIn(Path directory) throws IOException;
    }

    private static Optional<Path> anythingBut(Set<String> passedOver, Path directory, Beginning beginning)
            throws IOException {
        if (Files.notExists(directory)) {
            return Optional.empty();
        }
        List<Path> found = new ArrayList<>();
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path visited, BasicFileAttributes attributes) throws IOException {
                String name = String.valueOf(visited.getFileName());
                boolean isPassedOver = (passedOver.contains(name) || name.equals(RaftBeginning.UNFINISHED))
                        && !visited.equals(directory);
                return isPassedOver || beginning.isIn(visited)
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (NO_LOG.contains(String.valueOf(file.getFileName()))) {
                    return FileVisitResult.CONTINUE;
                }
                found.add(file);
                return FileVisitResult.TERMINATE;
            }
        });
        return found.stream().findFirst();
    }

    /**
     * What the log tells, snapshot and entries, as far as they lie here: also entries of which it is not known whether they were
     * committed. For a recovery of the quorum; see {@link StoredLog}.
     *
     * @throws LogStartException if it cannot be read
     */
    public StoredLog read() throws LogStartException {
        return StoredLogReader.read(groupDirectory());
    }

    /**
     * A server uses it, for whichever group and in whichever process.
     *
     * @throws LogStartException if that cannot be found out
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
        // A shared one needs no right to write: the disk may have become read-only.
        try (FileChannel channel = FileChannel.open(lock, StandardOpenOption.READ);
                FileLock held = channel.tryLock(0, Long.MAX_VALUE, true)) {
            return held == null;
        } catch (OverlappingFileLockException ofThisProcess) {
            return true;
        } catch (IOException e) {
            throw new LogStartException("whether an agent uses " + lock + " cannot be found out (" + e + ")", e);
        }
    }

    /**
     * Makes the directory with which the group's server runs for the first time, on this node that has never taken part. Durable when it
     * returns; can be done again. Whoever notes only afterwards that the server may run finds a log from then on, or has lost it.
     *
     * @throws LogStartException if that is not possible
     */
    public void begin() throws LogStartException {
        refuseOtherClusters();
        try {
            new RaftBeginning(path, groupDirectory()).make();
        } catch (IOException e) {
            throw new LogStartException("Raft's directory " + path + " cannot be made (" + e + ")", e);
        }
    }

    /**
     * Right before the group's server runs: refuses what it should not start with, and sees to it that it gives no vote twice. Makes no log: one that
     * was there a moment ago may have been moved away since.
     *
     * @throws LogStartException saying what is wrong and what to do
     */
    void beforeRun() throws LogStartException {
        check();
        try {
            SnapshotSwap.finish(groupDirectory());
            LostVotes.passOver(groupDirectory());
        } catch (IOException e) {
            throw new LogStartException("Raft's directory " + path + " cannot be made ready (" + e + ")", e);
        }
    }

    /**
     * Puts the logs of all other groups where no server looks for them, and keeps them: they are over. Only while no server uses one.
     *
     * @throws LogStartException if that is not possible
     */
    public void retireOthers() throws LogStartException {
        for (Path group : otherGroups()) {
            try {
                Path over = Files.createDirectories(path.resolve(RETIRED));
                Files.move(group, over.resolve(group.getFileName()), StandardCopyOption.ATOMIC_MOVE);
            } catch (IOException e) {
                throw new LogStartException("the log in " + group + " cannot be put aside (" + e + ")", e);
            }
        }
    }

    /**
     * Refuses what Ratis would start with and should not, or would not start with and could not explain.
     *
     * @throws LogStartException saying what is wrong and what to do
     */
    void check() throws LogStartException {
        refuseOtherClusters();
        if (entries(groupDirectory().resolve(LOG)).isEmpty()) {
            throw damaged("there is no log in " + groupDirectory());
        }
        checkMetadata(metadata());
    }

    private Path metadata() {
        return groupDirectory().resolve(LOG).resolve(METADATA);
    }

    /** Returns the directory of this group. A further file directly in it affects neither Ratis nor the checks in this class. */
    public Path groupDirectory() {
        return path.resolve(RaftNames.groupUuid(cluster, recovery).toString());
    }

    /** Where Ratis would move a group that it is told to remove; never used, but its default lies in /tmp. */
    Path removedGroups() {
        return path.resolve("removed");
    }

    private void checkMetadata(Path file) throws LogStartException {
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(file)) {
            properties.load(reader);
        } catch (IOException | IllegalArgumentException e) {
            throw damaged("Raft's metadata file " + file + " cannot be read (" + e + ")");
        }
        // Ratis renames an empty file into place when the disk is full while it records a term or a vote.
        if (!properties.keySet().containsAll(METADATA_KEYS)) {
            throw damaged("Raft's metadata file " + file + " holds no term and vote; a full disk leaves it so");
        }
    }

    private LogStartException damaged(String found) {
        return new LogStartException(found
                + ". Do not repair it by hand: this node no longer knows whom it has voted for."
                + " Move everything out of " + path + " and let the node join again under its next Raft incarnation");
    }

    private void refuseOtherClusters() throws LogStartException {
        List<Path> others = otherGroups();
        if (!others.isEmpty()) {
            throw new LogStartException("Raft directory " + path
                    + " belongs to another cluster, or to another group of it (group "
                    + others.get(0).getFileName() + "): the cluster '" + cluster + "' needs a directory of its own");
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
            throw new LogStartException("Raft directory " + directory + " cannot be read (" + e + ")", e);
        }
    }
}
