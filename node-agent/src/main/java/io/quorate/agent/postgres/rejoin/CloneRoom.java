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

/** Whether the volumes have room for what is to be copied. Where that cannot be told the copy is tried. */
public final class CloneRoom {
    /** There files may take less room than their sizes say. */
    private static final Set<String> COMPRESSING = Set.of("bcachefs", "btrfs", "f2fs", "zfs");

    private final List<Wanted> wanted = new ArrayList<>();

    private record Wanted(Path directory, long bytes) {}

    /** @param directory need not exist yet */
    public void add(Path directory, long bytes) throws IOException {
        Path existing = directory.toAbsolutePath();
        while (Files.notExists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        wanted.add(new Wanted(existing, bytes));
    }

    /** What is to stay free counts as needed. */
    public void add(ReservedSpace reserved) throws IOException {
        add(reserved.directory(), reserved.bytes());
    }

    /** The volume that has too little, what is needed and what is free there. */
    public Optional<String> shortage() throws IOException {
        Map<Object, Wanted> byVolume = new HashMap<>();
        for (Wanted each : wanted) {
            byVolume.merge(
                    Files.getAttribute(each.directory, "unix:dev"),
                    each,
                    (first, more) -> new Wanted(first.directory, first.bytes + more.bytes));
        }
        for (Wanted volume : byVolume.values()) {
            // Not by way of the file store, which a chroot does not know.
            long free = volume.directory.toFile().getUsableSpace();
            if (free > 0 && free < volume.bytes && !mayCompress(volume.directory)) {
                return Optional.of(
                        "it needs " + WalWords.size(volume.bytes) + " in " + volume.directory + ", and "
                                + WalWords.size(free)
                                + " are free: remove what nobody needs there, such as data directories that were moved aside, or enlarge the volume");
            }
        }
        return Optional.empty();
    }

    /** Without what is to stay free there; 0 where that cannot be told. */
    static long free(Path directory, ReservedSpace reserved) throws IOException {
        // Not by way of the file store, which a chroot does not know.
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
            // In a chroot: then it counts as one that does not.
            return false;
        }
    }
}
