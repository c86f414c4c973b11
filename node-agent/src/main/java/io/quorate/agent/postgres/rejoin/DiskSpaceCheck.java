package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.ReservedSpace;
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
        Path existing = directory.toAbsolutePath();
        while (Files.notExists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        requirements.add(new Requirement(existing, bytes));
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
        Map<Object, Requirement> byVolume = new HashMap<>();
        for (Requirement each : requirements) {
            byVolume.merge(
                    Files.getAttribute(each.directory, "unix:dev"),
                    each,
                    (first, more) -> new Requirement(first.directory, first.bytes + more.bytes));
        }
        for (Requirement volume : byVolume.values()) {
            // FileStore is not used, because it does not work in a chroot.
            long free = volume.directory.toFile().getUsableSpace();
            if (free > 0 && free < volume.bytes && !mayCompress(volume.directory)) {
                return Optional.of(
                        WalDescriptions.size(volume.bytes) + " are needed in " + volume.directory + ", but only "
                                + WalDescriptions.size(free)
                                + " are free; remove unneeded files there, such as retained data directories, or enlarge the volume");
            }
        }
        return Optional.empty();
    }

    /** Returns the free space minus the space that must stay free on that volume, or 0 if it cannot be determined. */
    static long free(Path directory, ReservedSpace reserved) throws IOException {
        // FileStore is not used, because it does not work in a chroot.
        long free = directory.toFile().getUsableSpace();
        boolean isShared = Files.exists(reserved.directory())
                && Files.getAttribute(directory, "unix:dev")
                        .equals(Files.getAttribute(reserved.directory(), "unix:dev"));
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
