package io.quorate.agent.os.scheduling;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Locates processes in the control group hierarchy that has the CPU controller: the version 1 hierarchy {@code cpu} if the system has
 * one, otherwise the unified hierarchy (cgroups(7)).
 */
final class ControlGroups {
    private static final int MOUNT_ROOT = 3;
    private static final int MOUNT_POINT = 4;

    private final Path proc;
    private final Optional<Mount> mount;

    private ControlGroups(Path proc, Optional<Mount> mount) {
        this.proc = proc;
        this.mount = mount;
    }

    /**
     * A mount of the control group hierarchy.
     *
     * @param root the control group that is visible at the mount point; a container sees only its own subtree
     */
    private record Mount(Path root, Path point, boolean isUnified) {}

    static ControlGroups read(Path proc) throws IOException {
        List<Mount> mounts = Files.readAllLines(proc.resolve("self/mountinfo"), StandardCharsets.ISO_8859_1).stream()
                .flatMap(line -> parseMount(line).stream())
                .toList();
        // A later mount covers an earlier one at the same path.
        Optional<Mount> legacy =
                mounts.stream().filter(each -> !each.isUnified()).reduce((first, last) -> last);
        return new ControlGroups(proc, legacy.or(() -> mounts.stream().reduce((first, last) -> last)));
    }

    private static Optional<Mount> parseMount(String line) {
        List<String> fields = List.of(line.split(" ", -1));
        int separator = fields.indexOf("-");
        if (separator <= MOUNT_POINT || fields.size() < separator + 4) {
            return Optional.empty();
        }
        String type = fields.get(separator + 1);
        boolean isUnified = type.equals("cgroup2");
        return isUnified || (type.equals("cgroup") && namesCpu(fields.get(separator + 3)))
                ? Optional.of(new Mount(Path.of(fields.get(MOUNT_ROOT)), Path.of(fields.get(MOUNT_POINT)), isUnified))
                : Optional.empty();
    }

    private static boolean namesCpu(String controllers) {
        return List.of(controllers.split(",", -1)).contains("cpu");
    }

    boolean isUnified() {
        return mount.filter(Mount::isUnified).isPresent();
    }

    /** Returns the directory of the process's control group, or nothing if that group is not visible here. */
    Optional<Path> directoryOf(long pid) throws IOException {
        if (mount.isEmpty()) {
            return Optional.empty();
        }
        Mount visible = mount.get();
        return Files.readAllLines(proc.resolve(pid + "/cgroup"), StandardCharsets.ISO_8859_1).stream()
                .map(line -> line.split(":", 3))
                .filter(fields -> fields.length == 3 && (isUnified() ? fields[1].isEmpty() : namesCpu(fields[1])))
                // A group outside the control group namespace is shown as "/..".
                .filter(fields -> !fields[2].startsWith("/.."))
                .map(fields -> Path.of(fields[2]))
                .filter(group -> group.startsWith(visible.root()))
                .map(group -> visible.point().resolve(visible.root().relativize(group)))
                .findFirst();
    }

    /**
     * Returns the group within which the scheduler lets this process compete with others. Returns nothing for the root group, where the
     * kernel may schedule each session as a group of its own (autogroup, sched(7)), and for a group that is not visible.
     */
    Optional<Path> schedulingGroupOf(long pid) throws IOException {
        Optional<Path> directory = directoryOf(pid);
        if (!isUnified()) {
            return directory.filter(group ->
                    Files.exists(group.resolve("cpu.shares")) && !Files.exists(group.resolve("release_agent")));
        }
        Path top = mount.orElseThrow().point();
        for (Path group = directory.orElse(null); group != null && group.startsWith(top); group = group.getParent()) {
            if (Files.exists(group.resolve("cpu.weight"))) {
                return Optional.of(group);
            }
        }
        return Optional.empty();
    }
}
