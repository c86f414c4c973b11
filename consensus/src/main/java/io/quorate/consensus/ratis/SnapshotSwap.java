package io.quorate.consensus.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Recovers from an interrupted snapshot installation. Ratis installs a snapshot from the leader with two renames: it
 * moves the old snapshot directory away and then moves the new one into place. If the process dies between the two, the
 * node has no snapshot, and its log lacks the earlier entries. The old snapshot can be restored, because Ratis
 * truncates the log only after both renames.
 */
final class SnapshotSwap {
    /** The prefix of the name to which Ratis renames the old snapshot directory. A timestamp follows it. */
    private static final String OLD_PREFIX = RaftDirectory.SNAPSHOTS + ".tmp";

    private SnapshotSwap() {}

    /**
     * Restores the old snapshot directory if none is in place, and deletes leftover ones. Call this method immediately
     * before the server starts.
     */
    static void finish(Path group) throws IOException {
        // A power loss can leave a partly received snapshot, which would fail the check of every later one.
        if (Files.exists(group.resolve("tmp"))) {
            delete(group.resolve("tmp"));
        }
        Path snapshots = group.resolve(RaftDirectory.SNAPSHOTS);
        for (Path old : oldDirectories(group)) {
            if (Files.exists(snapshots)) {
                delete(old);
            } else {
                Files.move(old, snapshots, StandardCopyOption.ATOMIC_MOVE);
                SnapshotFile.force(group);
            }
        }
    }

    /** Returns the renamed old snapshot directories, newest first. */
    private static List<Path> oldDirectories(Path group) throws IOException {
        try (Stream<Path> entries = Files.list(group)) {
            return entries.filter(entry -> String.valueOf(entry.getFileName()).startsWith(OLD_PREFIX))
                    .sorted(Comparator.reverseOrder())
                    .toList();
        }
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        }
    }
}
