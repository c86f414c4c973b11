package io.quorate.consensus.ratis;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.SizeInBytes;

/**
 * Prevents a node from voting twice in the same Raft term. Ratis renames its new metadata file into place without
 * flushing the rename, so after a power loss the file may be older than the node's last votes. In that case this class
 * advances the term to one in which the node cannot have voted.
 */
final class LostVotes {
    /** The file in a Raft group's directory that contains the kernel boot ID of the server's last run. */
    static final String LAST_RUN = "last-run";

    static final String NEVER = "never";

    private static final Path BOOT = Path.of("/proc/sys/kernel/random/boot_id");

    /**
     * The number of terms to skip. It exceeds the number of elections that can take place before a rename reaches the
     * disk.
     */
    private static final long TERMS_TO_SKIP = 1000;

    private LostVotes() {}

    /**
     * Advances the Raft term if the machine has rebooted since an unclean shutdown of the server. Call this method
     * immediately before the server starts.
     *
     * @param group the directory of the Raft group, which must exist
     */
    static void skipTermsIfNeeded(Path group) throws IOException {
        skipTermsIfNeeded(group, Files.readString(BOOT).strip());
    }

    static void skipTermsIfNeeded(Path group, String boot) throws IOException {
        String last = lastRun(group);
        if (last.equals(boot)) {
            return;
        }
        // Every Quorate version creates the Ratis lock file and removes it on a clean shutdown.
        boolean mayHaveLostVotes = !last.equals(NEVER) && Files.exists(group.resolve(RaftDirectory.LOCK));
        if (mayHaveLostVotes && Files.exists(group.resolve(RaftDirectory.LOG).resolve(RaftDirectory.METADATA))) {
            try (RaftStorage storage = open(group, RaftStorage.StartupOption.RECOVER)) {
                storage.initialize();
                long term = storage.getMetadataFile().getMetadata().getTerm();
                storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(term + TERMS_TO_SKIP, null));
            }
            SnapshotFile.force(group.resolve(RaftDirectory.LOG));
        }
        SnapshotFile.writeDurably(group.resolve(LAST_RUN), boot.getBytes(StandardCharsets.UTF_8));
        SnapshotFile.force(group);
    }

    /** Raises the stored term. The vote is unknown, but {@link FollowerRequests} casts none in the term of the start. */
    static void restoreTerm(Path group, long term) throws IOException {
        try (RaftStorage storage = open(group, RaftStorage.StartupOption.RECOVER)) {
            storage.initialize();
            storage.getMetadataFile().persist(RaftStorageMetadata.valueOf(term, null));
        }
    }

    /**
     * Flushes the node's votes to disk and marks the shutdown as clean, so that the next run does not skip any terms.
     * Call this method only after the server has stopped voting.
     */
    static void flushVotes(Path group) throws IOException {
        SnapshotFile.force(group.resolve(RaftDirectory.LOG));
        // Ratis deletes the lock file only at JVM exit, and the process may exit before that happens.
        Files.deleteIfExists(group.resolve(RaftDirectory.LOCK));
    }

    /**
     * Returns the boot ID of the server's last run, or an empty string if it is unknown, for example after a run by an
     * older Quorate version.
     */
    static String lastRun(Path group) throws IOException {
        Path file = group.resolve(LAST_RUN);
        return Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1) : "";
    }

    static RaftStorage open(Path directory, RaftStorage.StartupOption option) throws IOException {
        return RaftStorage.newBuilder()
                .setDirectory(directory.toFile())
                .setOption(option)
                .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
                .build();
    }
}
