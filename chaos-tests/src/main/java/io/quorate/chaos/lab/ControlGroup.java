package io.quorate.chaos.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Sets resource limits on the control group of a container's first process, from the test machine. Supports cgroup
 * version 1 (Linux, Documentation/admin-guide/cgroup-v1/blkio-controller) and version 2 (cgroup-v2, "IO Interface
 * Files").
 */
final class ControlGroup {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");
    private static final String BLOCK_DEVICES = "blkio";
    private static final String MEMORY = "memory";
    private static final String WRITE_RATE = "blkio.throttle.write_iops_device";
    private static final String BANDWIDTH = "blkio.throttle.write_bps_device";

    private final List<String> memberships;

    private ControlGroup(List<String> memberships) {
        this.memberships = memberships;
    }

    static ControlGroup of(long pid) {
        try {
            return new ControlGroup(Files.readAllLines(Path.of("/proc/" + pid + "/cgroup")));
        } catch (IOException e) {
            throw new InfrastructureException("could not read the control groups of process " + pid, e);
        }
    }

    /**
     * Throttles the group's writes to a device to the given number per second.
     *
     * @param device the device as {@code major:minor}
     */
    void limitWrites(String device, int perSecond) {
        write(file(BLOCK_DEVICES, WRITE_RATE, "io.max"), device + (isFirstVersion() ? " " : " wiops=") + perSecond);
    }

    void unlimitWrites(String device) {
        write(file(BLOCK_DEVICES, WRITE_RATE, "io.max"), device + (isFirstVersion() ? " 0" : " wiops=max"));
    }

    void limitBandwidth(String device, long bytesPerSecond) {
        write(file(BLOCK_DEVICES, BANDWIDTH, "io.max"), device + (isFirstVersion() ? " " : " wbps=") + bytesPerSecond);
    }

    void unlimitBandwidth(String device) {
        write(file(BLOCK_DEVICES, BANDWIDTH, "io.max"), device + (isFirstVersion() ? " 0" : " wbps=max"));
    }

    void limitMemory(long bytes) {
        write(file(MEMORY, "memory.limit_in_bytes", "memory.max"), String.valueOf(bytes));
    }

    void unlimitMemory() {
        write(file(MEMORY, "memory.limit_in_bytes", "memory.max"), isFirstVersion() ? "-1" : "max");
    }

    /** Returns the bytes of anonymous and shared memory, which the kernel cannot reclaim without swap space. */
    long unreclaimableMemory() {
        Path statistics = file(MEMORY, "memory.stat", "memory.stat");
        return isFirstVersion()
                ? number(statistics, "total_rss ") + number(statistics, "total_shmem ")
                : number(statistics, "anon ") + number(statistics, "shmem ");
    }

    long memoryLimitHits() {
        return number(file(MEMORY, "memory.failcnt", "memory.events"), isFirstVersion() ? "" : "max ");
    }

    private Path file(String controller, String inFirstVersion, String inSecondVersion) {
        return isFirstVersion()
                ? directory(controller).resolve(inFirstVersion)
                : directory("").resolve(inSecondVersion);
    }

    private static void write(Path file, String value) {
        try {
            Files.writeString(file, value + "\n");
        } catch (IOException e) {
            throw new InfrastructureException("could not write '" + value + "' to " + file, e);
        }
    }

    private static long number(Path file, String prefix) {
        try {
            return Files.readAllLines(file).stream()
                    .filter(line -> line.startsWith(prefix))
                    .map(line -> Long.valueOf(line.substring(prefix.length())))
                    .findFirst()
                    .orElseThrow(() -> new InfrastructureException(file + " has no line '" + prefix + "'"));
        } catch (IOException e) {
            throw new InfrastructureException("could not read " + file, e);
        }
    }

    private boolean isFirstVersion() {
        return Files.isDirectory(ROOT.resolve(BLOCK_DEVICES));
    }

    /**
     * Returns the group's directory for a controller. Membership lines have the form {@code number:controllers:path},
     * and version 2 names no controller (cgroups(7)).
     */
    private Path directory(String controller) {
        return memberships.stream()
                .map(line -> line.split(":", 3))
                .filter(parts -> List.of(parts[1].split(",")).contains(controller))
                .map(parts -> ROOT.resolve(controller).resolve(parts[2].substring(1)))
                .findFirst()
                .orElseThrow(
                        () -> new InfrastructureException("no control group '" + controller + "': " + memberships));
    }
}
