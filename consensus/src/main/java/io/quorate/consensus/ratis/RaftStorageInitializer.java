package io.quorate.consensus.ratis;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.stream.Stream;
import org.apache.ratis.server.storage.RaftStorage;

/**
 * Initializes the directory of a Raft group before its server runs for the first time. The directory gets metadata
 * without a term or vote, and a marker that the server has never run. A caller that initializes the directory first,
 * and only then records that the server may run, can distinguish an interrupted first start from a lost Raft log.
 */
final class RaftStorageInitializer {
    /** The temporary directory, inside the directory of all groups, that is renamed once it is complete. */
    static final String UNFINISHED = "beginning";

    private final Path groups;
    private final Path group;

    /**
     * Creates an initializer for one Raft group.
     *
     * @param groups the directory that contains all groups
     * @param group the directory of this group, inside {@code groups}
     */
    RaftStorageInitializer(Path groups, Path group) {
        this.groups = groups;
        this.group = group;
    }

    /**
     * Creates the group's directory and flushes it to disk. An existing directory is kept. Call this method only on a
     * node that has never participated in the group.
     */
    void create() throws IOException {
        makeDirectory(groups.toAbsolutePath());
        if (!hasNeverRun() && Files.notExists(group.resolve(RaftDirectory.LOG).resolve(RaftDirectory.METADATA))) {
            Path unfinished = groups.resolve(UNFINISHED);
            try (RaftStorage storage = LostVotes.open(unfinished, RaftStorage.StartupOption.FORMAT)) {
                storage.initialize();
            }
            SnapshotFile.writeDurably(
                    unfinished.resolve(LostVotes.LAST_RUN), LostVotes.NEVER.getBytes(StandardCharsets.UTF_8));
            SnapshotFile.forceAll(unfinished);
            removeEmpty();
            Files.move(unfinished, group, StandardCopyOption.ATOMIC_MOVE);
        }
        // Flush even if the directory existed, because the process that created it may have been killed before this
        // point.
        SnapshotFile.force(groups);
    }

    /** Returns true if the server is known never to have run, and false if it has run or this is unknown. */
    boolean hasNeverRun() throws IOException {
        return LostVotes.lastRun(group).equals(LostVotes.NEVER);
    }

    /**
     * Creates the directory and its missing parents durably. Existing directories further up do not need to be
     * readable.
     */
    private static void makeDirectory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.getParent();
        if (parent != null) {
            makeDirectory(parent);
        }
        Files.createDirectory(directory);
        if (parent != null) {
            SnapshotFile.force(parent);
        }
    }

    /**
     * Removes the empty directories and the lock file that a start by an older Quorate version may have left. Fails if
     * the group's directory contains any other file.
     */
    private void removeEmpty() throws IOException {
        if (Files.notExists(group)) {
            return;
        }
        Files.deleteIfExists(group.resolve(RaftDirectory.LOCK));
        try (Stream<Path> all = Files.walk(group)) {
            for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
                if (!Files.isDirectory(each, LinkOption.NOFOLLOW_LINKS)) {
                    throw new IOException("file \"" + each + "\" exists, but the Raft metadata is missing");
                }
                Files.delete(each);
            }
        }
    }
}
