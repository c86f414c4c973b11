package io.quorate.agent.feature.health;

import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Determines whether a control group limits the I/O of a process; see cgroups(7). The limit may be for any device. */
final class IoThrottle {
    private static final List<String> V1_LIMITS = List.of(
            "blkio.throttle.read_bps_device", "blkio.throttle.write_bps_device",
            "blkio.throttle.read_iops_device", "blkio.throttle.write_iops_device");
    private static final Pattern V1_LIMIT = Pattern.compile(" [1-9]");
    private static final List<String> V2_LIMITS = List.of("io.max", "io.cost.qos");
    private static final Pattern V2_LIMIT = Pattern.compile("[rw](?:bps|iops)=[0-9]|enable=1");

    private IoThrottle() {}

    /**
     * Returns true if the group of the process or one of its ancestors has a limit.
     *
     * @param membership the content of {@code /proc/PID/cgroup}
     * @param mounts the directory in which the hierarchies are mounted
     * @throws IOException if the process is in a group whose hierarchy cannot be read
     */
    static boolean isLimited(String membership, Path mounts) throws IOException {
        List<String[]> groups = membership
                .lines()
                .map(line -> line.split(":", 3))
                .filter(fields -> fields.length == 3)
                .toList();
        for (String[] fields : groups) {
            if (List.of(fields[1].split(",", -1)).contains("blkio")) {
                return hasLimit(mounts.resolve(fields[1]), fields[2], V1_LIMITS, V1_LIMIT);
            }
        }
        for (String[] fields : groups) {
            if (fields[1].isEmpty()) {
                Path hybrid = mounts.resolve("unified");
                return hasLimit(Files.isDirectory(hybrid) ? hybrid : mounts, fields[2], V2_LIMITS, V2_LIMIT);
            }
        }
        return false;
    }

    /** Skips the directories that do not exist, because a container has its own group mounted as the root. */
    private static boolean hasLimit(Path root, String group, List<String> files, Pattern limit) throws IOException {
        Path own = root.resolve("." + group).normalize();
        boolean isVisible = own.startsWith(root) && Files.exists(root.resolve("cgroup.procs"));
        if (!isVisible && !group.equals("/")) {
            throw new IOException("control group " + group + " is not visible in " + root);
        }
        for (Path directory = own; directory != null && directory.startsWith(root); directory = directory.getParent()) {
            for (String name : files) {
                Path file = directory.resolve(name);
                if (Files.exists(file) && limit.matcher(RawText.read(file)).find()) {
                    return true;
                }
            }
        }
        return false;
    }
}
