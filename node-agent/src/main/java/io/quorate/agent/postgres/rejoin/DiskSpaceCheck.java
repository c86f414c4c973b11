package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.os.Volume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks whether the volumes have enough disk space for a copy. If that cannot be determined, the copy is attempted.
 */
public final class DiskSpaceCheck {
    /** The file systems on which files may take less space than their size. */
    private static final Set<String> COMPRESSING = Set.of("bcachefs", "btrfs", "f2fs", "zfs");

    private final List<Requirement> requirements = new ArrayList<>();

    private record Requirement(Path directory, long bytes) {}

    /**
     * Adds a space requirement.
     *
     * @param directory the target directory, which need not exist yet
     */
    public void add(Path directory, long bytes) throws IOException {
        requirements.add(new Requirement(Volume.existing(directory), bytes));
    }

    /** Adds the space that must stay free as a requirement. */
    public void add(ReservedSpace reserved) throws IOException {
        add(reserved.directory(), reserved.bytes());
    }

    /**
     * Returns a message about a volume with too little space, with the required and the free amount, or empty if all
     * have enough.
     */
    public Optional<String> shortage() throws IOException {
        Map<Long, Requirement> byVolume = new HashMap<>();
        for (Requirement each : requirements) {
            byVolume.merge(
                    Volume.device(each.directory),
                    each,
                    (first, more) -> new Requirement(first.directory, first.bytes + more.bytes));
        }
        for (Requirement volume : byVolume.values()) {
            long free = Volume.freeBytes(volume.directory).orElse(Long.MAX_VALUE);
            if (free < volume.bytes && (free == 0 || !mayCompress(volume.directory))) {
                return Optional.of(
                        WalDescriptions.size(volume.bytes) + " are needed in " + volume.directory + ", but only "
                                + WalDescriptions.size(free)
                                + " are free; delete unneeded data there ('clusterctl retained list' shows it), or enlarge the volume");
            }
        }
        return Optional.empty();
    }

    /** Returns the free space minus the space that must stay free on that volume, or 0 if it cannot be determined. */
    static long free(Path directory, ReservedSpace reserved) throws IOException {
        long free = Volume.freeBytes(directory).orElse(0L);
        boolean isShared =
                Files.exists(reserved.directory()) && Volume.device(directory) == Volume.device(reserved.directory());
        return isShared ? Math.max(0, free - reserved.bytes()) : free;
    }

    private static boolean mayCompress(Path directory) {
        try {
            return COMPRESSING.contains(Files.getFileStore(directory).type());
        } catch (IOException e) {
            // This happens in a chroot. Assume that the file system does not compress.
            return false;
        }
    }
}
