package io.quorate.agent.feature.health;

import io.quorate.agent.core.observation.DiskCounters;
import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads the counters of the disks under a set of directories; see Documentation/block/stat.rst in Linux. It counts whole physical
 * disks, so that the traffic of a neighboring partition or logical volume counts too.
 */
final class KernelDisks {
    private static final int SECTOR_BYTES = 512;
    private static final List<Integer> OPERATIONS = List.of(0, 4, 11, 15);
    private static final List<Integer> SECTORS = List.of(2, 6, 13);
    private static final List<Integer> MILLISECONDS = List.of(3, 7, 14, 16);

    private final Path sys;

    KernelDisks(Path sys) {
        this.sys = sys;
    }

    /**
     * Returns the sums of the counters.
     *
     * @throws IOException if a directory has no such counters, as on btrfs, ZFS, an overlay or a network file system
     */
    DiskCounters read(Collection<Path> directories, boolean isThrottled) throws IOException {
        Set<Path> disks = new TreeSet<>();
        for (Path directory : directories) {
            addDisks(deviceOf(directory), disks);
        }
        long operations = 0;
        long sectors = 0;
        long millis = 0;
        for (Path disk : disks) {
            if (!RawText.read(disk.resolve("queue/iostats")).strip().equals("1")) {
                throw new IOException("the kernel keeps no statistics for " + disk);
            }
            String[] fields = RawText.read(disk.resolve("stat")).strip().split(" +", -1);
            operations += sum(fields, OPERATIONS);
            sectors += sum(fields, SECTORS);
            millis += sum(fields, MILLISECONDS);
        }
        Set<String> names = disks.stream().map(Path::toString).collect(Collectors.toSet());
        return new DiskCounters(names, operations, sectors * SECTOR_BYTES, millis, isThrottled);
    }

    /** Skips the fields for discards and flushes on a kernel that does not have them. */
    private static long sum(String[] fields, List<Integer> positions) {
        return positions.stream()
                .filter(at -> at < fields.length)
                .mapToLong(at -> Long.parseLong(fields[at]))
                .sum();
    }

    /** Decodes the device number as in makedev(3). A file system without a block device has one that sysfs does not list. */
    Path deviceOf(Path file) throws IOException {
        long number = (Long) Files.getAttribute(file, "unix:dev");
        long major = (number >> 8) & 0xfff;
        long minor = (number & 0xff) | ((number >> 12) & 0xffffff00L);
        return sys.resolve("dev/block/" + major + ":" + minor);
    }

    private void addDisks(Path link, Set<Path> disks) throws IOException {
        Path device = link.toRealPath();
        if (Files.exists(device.resolve("partition"))) {
            addDisks(device.resolve(".."), disks);
            return;
        }
        List<Path> below;
        try (Stream<Path> entries = Files.list(device.resolve("slaves"))) {
            below = entries.toList();
        }
        for (Path each : below) {
            addDisks(each, disks);
        }
        Path backingFile = device.resolve("loop/backing_file");
        if (below.isEmpty() && disks.add(device) && Files.exists(backingFile)) {
            Path file = Path.of(RawText.read(backingFile).strip());
            // A program that serves a single image through FUSE is the device itself. Mounts with a subtype, such as
            // sshfs, are shared.
            if (!Files.getFileStore(file).type().equals("fuse")) {
                addDisks(deviceOf(file), disks);
            }
        }
    }
}
