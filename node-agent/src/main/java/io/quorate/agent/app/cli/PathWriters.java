package io.quorate.agent.app.cli;

import java.io.IOException;
import java.nio.file.FileSystemLoopException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Finds the users other than root who can change what a path refers to. */
final class PathWriters {
    private static final int STICKY = 01000;
    private static final int GROUP_WRITE = 020;
    private static final int OTHERS_WRITE = 02;
    private static final int MAX_LINKS = 40;

    private final Set<String> users = new TreeSet<>();
    private int links;

    private PathWriters() {}

    /**
     * Returns the owners of the paths, and of all directories and links on the way to them. A group that may write counts as the user of the same
     * name, and a path that everybody may write to counts for postgres.
     */
    static Set<String> of(List<Path> paths) throws IOException {
        PathWriters writers = new PathWriters();
        for (Path path : paths) {
            writers.add(path.toAbsolutePath());
        }
        writers.users.remove("root");
        return writers.users;
    }

    private void add(Path path) throws IOException {
        Path parent = path.getParent();
        if (parent != null) {
            add(parent);
        }
        if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        PosixFileAttributes attributes =
                Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        users.add(attributes.owner().getName());
        int mode = (Integer) Files.getAttribute(path, "unix:mode", LinkOption.NOFOLLOW_LINKS);
        if (attributes.isSymbolicLink()) {
            if (++links > MAX_LINKS) {
                throw new FileSystemLoopException(path.toString());
            }
            add(path.resolveSibling(Files.readSymbolicLink(path)));
        } else if (!attributes.isDirectory() || (mode & STICKY) == 0) {
            if ((mode & GROUP_WRITE) != 0) {
                // An ACL that lets any user write appears as the permission of the group.
                String group = attributes.group().getName();
                users.add(group.equals("root") ? RunAsOwner.DEFAULT_USER : group);
            }
            if ((mode & OTHERS_WRITE) != 0) {
                users.add(RunAsOwner.DEFAULT_USER);
            }
        }
    }
}
