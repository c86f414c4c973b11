package io.quorate.agent.os;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;

/**
 * Assigns the owner that the files of a data directory must have. The agent and PostgreSQL usually run as the same
 * user, and then nothing needs to change. An agent that runs as root changes the owner of the files that it creates.
 * Thread-safe.
 */
public final class FileOwner {
    private final Path reference;

    private FileOwner(Path reference) {
        this.reference = reference;
    }

    /**
     * Returns the owner of the given file or directory, which is looked up on each use. While the path does not exist,
     * the owner of its nearest existing parent is used.
     */
    public static FileOwner of(Path path) {
        return new FileOwner(path);
    }

    /**
     * Changes the owner and group of a newly created file, if its owner differs from the required one.
     *
     * @throws IOException if an I/O error occurs, or this process is not permitted to make the change
     */
    public void assignTo(Path created) throws IOException {
        Path model = nearestExisting(created);
        // The model may be a symbolic link that root has made to the data directory.
        if (!userId(created, LinkOption.NOFOLLOW_LINKS).equals(userId(model))) {
            PosixFileAttributes wanted = Files.readAttributes(model, PosixFileAttributes.class);
            Files.setAttribute(created, "posix:owner", wanted.owner(), LinkOption.NOFOLLOW_LINKS);
            Files.setAttribute(created, "posix:group", wanted.group(), LinkOption.NOFOLLOW_LINKS);
        }
    }

    private Path nearestExisting(Path created) {
        Path candidate = reference.toAbsolutePath();
        while (!Files.exists(candidate) || candidate.equals(created.toAbsolutePath())) {
            Path parent = candidate.getParent();
            if (parent == null) {
                return candidate;
            }
            candidate = parent;
        }
        return candidate;
    }

    /** Returns the numeric owner. Its name would need a lookup, possibly in LDAP, for each file that a failover writes. */
    private static Object userId(Path path, LinkOption... options) throws IOException {
        return Files.getAttribute(path, "unix:uid", options);
    }
}
