package io.quorate.agent.postgres.slots;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.format.SlotState;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Accesses the replication slots of a stopped server, which are directories in {@code pg_replslot}. */
public final class SlotFiles {
    /**
     * The slot that PostgreSQL 19 creates for subscriptions with {@code retain_dead_tuples}. Only a primary advances it, and
     * SQL cannot drop it. On a standby, its {@code xmin} would hold back vacuum on the primary through the feedback.
     */
    public static final String CONFLICT_DETECTION = "pg_conflict_detection";

    /** PostgreSQL removes slot directories with this suffix at startup (slot.c, StartupReplicationSlots). */
    private static final String TEMPORARY_SUFFIX = ".tmp";

    private final Path dataDirectory;
    private final Path directory;
    private final DurableFiles writer;

    public SlotFiles(Path dataDirectory, DurableFiles writer) {
        this.dataDirectory = dataDirectory;
        this.directory = dataDirectory.resolve("pg_replslot");
        this.writer = writer;
    }

    /** Returns the slot names in sorted order. */
    public List<String> names() throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(name -> !name.endsWith(TEMPORARY_SUFFIX))
                    .sorted()
                    .toList();
        }
    }

    /** Returns true if the server has {@link #CONFLICT_DETECTION}. Before version 19, a user's slot can have that name. */
    public boolean hasConflictDetectionSlot() throws IOException {
        return Files.exists(directory.resolve(CONFLICT_DETECTION))
                && DataDirectoryProbe.majorVersion(dataDirectory)
                        .filter(MajorVersions::hasConflictDetectionSlot)
                        .isPresent();
    }

    /** Drops the physical slots that retain WAL for the other nodes or for the archive, and returns their names. */
    public List<String> dropNodeSlots() throws IOException {
        List<String> dropped = new ArrayList<>();
        for (String name : names()) {
            if (UpstreamConfig.isOurSlot(name) && isPhysical(name)) {
                drop(name);
                dropped.add(name);
            }
        }
        return dropped;
    }

    /** Returns the slots that do not belong to the cluster's nodes. */
    public List<String> userSlots() throws IOException {
        return names().stream().filter(name -> !UpstreamConfig.isOurSlot(name)).toList();
    }

    /** Returns the slots that are not known to be physical. */
    public List<String> logicalSlots() throws IOException {
        List<String> logical = new ArrayList<>();
        for (String name : names()) {
            if (!isPhysical(name)) {
                logical.add(name);
            }
        }
        return logical;
    }

    public void drop(String name) throws IOException {
        writer.rename(directory.resolve(name), directory.resolve(name + TEMPORARY_SUFFIX));
    }

    /**
     * Marks the failover slots as synchronized copies, which has no effect on a primary. A former primary thereby keeps
     * its slots as copies. PostgreSQL would otherwise stop all synchronization until they were dropped.
     */
    void markFailoverSlotsSynchronized() throws IOException {
        for (String name : userSlots()) {
            Path file = directory.resolve(name).resolve("state");
            Optional<byte[]> changed =
                    Files.exists(file) ? SlotState.asSynchronized(SmallFiles.readAllBytes(file)) : Optional.empty();
            if (changed.isPresent()) {
                writer.write(file, changed.get());
            }
        }
    }

    /** Drops every slot, because the WAL that they refer to is about to be reset. */
    public void dropAll() throws IOException {
        for (String name : names()) {
            drop(name);
        }
    }

    /**
     * Returns true if the slot is a physical slot. Returns false for a damaged state file, which PostgreSQL reports in
     * more detail at startup.
     */
    public boolean isPhysical(String name) throws IOException {
        Path file = directory.resolve(name).resolve("state");
        return Files.exists(file) && SlotState.isPhysical(SmallFiles.readAllBytes(file));
    }

    boolean isFailover(String name) throws IOException {
        Path file = directory.resolve(name).resolve("state");
        return Files.exists(file) && SlotState.isFailover(SmallFiles.readAllBytes(file));
    }
}
