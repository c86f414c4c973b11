package io.quorate.agent.os;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The mounts that this process sees; see proc_pid_mountinfo(5). A volume is identified by its mount point. Device numbers change with a
 * reboot or a new container, do not reveal a bind mount, and differ between the subvolumes of one btrfs mount.
 *
 * <p>Paths are strings, because {@link Path} rejects a name that the locale cannot encode.
 */
public record MountTable(List<Mount> mounts) {
    public static final String ROOT = "/";

    private static final Pattern MOUNT =
            Pattern.compile("(\\d+) (\\d+) \\S+ \\S+ (/\\S*) .*? - (\\S+).*", Pattern.DOTALL);
    private static final Pattern FSTAB = Pattern.compile("\\s*[^#\\s]\\S*\\s+(/\\S*?)/*\\s+\\S+(?:\\s+(\\S+).*)?\\s*");
    private static final Pattern ESCAPE = Pattern.compile("\\\\([01][0-7][0-7])");

    /**
     * One mount.
     *
     * @param isTrigger true for an autofs mount, which only stands in for the volume
     */
    public record Mount(String id, String parent, String point, boolean isTrigger) {}

    /** Reads the table. This does not access the mounted file systems, so it does not block while one of them hangs. */
    public static MountTable read() throws IOException {
        return parse(text(Path.of("/proc/self/mountinfo")));
    }

    public static MountTable parse(String mountinfo) {
        return new MountTable(Pattern.compile("\n")
                .splitAsStream(mountinfo)
                .map(MOUNT::matcher)
                .filter(Matcher::matches)
                .map(line -> new Mount(
                        line.group(1),
                        line.group(2),
                        unescape(line.group(3)),
                        line.group(4).equals("autofs")))
                .toList());
    }

    /** Returns the mount points that the host mounts at boot, according to {@code /etc/fstab}. */
    public static List<String> readConfigured() throws IOException {
        try {
            return parseConfigured(text(Path.of("/etc/fstab")));
        } catch (NoSuchFileException none) {
            return List.of();
        }
    }

    static List<String> parseConfigured(String fstab) {
        return fstab.lines()
                .map(FSTAB::matcher)
                .filter(Matcher::matches)
                .filter(line -> !("," + line.group(2) + ",").contains(",noauto,"))
                .map(line -> unescape(line.group(1)))
                .toList();
    }

    private static String text(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    private static String unescape(String field) {
        return ESCAPE.matcher(field)
                .replaceAll(code -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 8))));
    }

    /** Returns the mount point of the volume that holds a path, which must contain no symbolic links. */
    public String pointOf(String path) {
        return visibleAt(path).map(Mount::point).orElse(ROOT);
    }

    /** Returns true if a volume is mounted at exactly this path, and is not hidden by a mount above it. */
    public boolean isMounted(String point) {
        return point.equals(ROOT)
                || visibleAt(point)
                        .filter(mount -> mount.point().equals(point) && !mount.isTrigger())
                        .isPresent();
    }

    /** Descends through the mounts as the kernel does. The order of the lines says nothing about which mount hides another. */
    private Optional<Mount> visibleAt(String path) {
        List<Mount> above = mounts.stream()
                .filter(mount -> contains(mount.point(), path))
                .collect(Collectors.toCollection(ArrayList::new));
        Set<String> ids = above.stream().map(Mount::id).collect(Collectors.toSet());
        Optional<Mount> visible = Optional.empty();
        Optional<Mount> next = outermost(
                above, mount -> !ids.contains(mount.parent()) || mount.parent().equals(mount.id()));
        while (next.isPresent()) {
            visible = next;
            Mount current = next.get();
            above.remove(current);
            next = outermost(above, mount -> mount.parent().equals(current.id()));
        }
        return visible;
    }

    private static Optional<Mount> outermost(List<Mount> mounts, Predicate<Mount> filter) {
        return mounts.stream()
                .filter(filter)
                .min(Comparator.comparingInt(mount -> mount.point().length()));
    }

    /** Returns true if the path is the directory or lies below it. */
    public static boolean contains(String directory, String path) {
        return directory.equals(ROOT) || path.equals(directory) || path.startsWith(directory + "/");
    }
}
