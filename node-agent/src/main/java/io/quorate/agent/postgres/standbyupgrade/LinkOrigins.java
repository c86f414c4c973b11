package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.agent.postgres.rejoin.LinkedDirectories;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the old path of a relation that pg_upgrade has linked. pg_upgrade 15 and later preserve the file names. For other
 * files this class builds an index by inode, which consists of symbolic links on disk so that the heap does not grow
 * with the number of relations.
 */
final class LinkOrigins {
    private final Path old;
    private final Path index;

    /** The directories that contain the old databases, relative to the old data directory. */
    private final List<Path> roots = new ArrayList<>(List.of(Path.of("base")));

    LinkOrigins(Path old, Path index) throws IOException {
        this.old = old;
        this.index = index;
        for (Path link : LinkedDirectories.tablespaceLinks(old)) {
            for (Path version : LinkedDirectories.inTablespace(old, link)) {
                roots.add(old.relativize(link).resolve(String.valueOf(version.getFileName())));
            }
        }
    }

    /** Returns the path of the same file relative to the old data directory. */
    Path of(Path linked) throws IOException {
        Path databaseAndFile = linked.subpath(linked.getNameCount() - 2, linked.getNameCount());
        for (Path root : roots) {
            Path candidate = old.resolve(root).resolve(databaseAndFile);
            if (Files.exists(candidate) && Files.isSameFile(candidate, linked)) {
                return root.resolve(databaseAndFile);
            }
        }
        if (Files.notExists(index)) {
            buildIndex();
        }
        try {
            return Files.readSymbolicLink(entryOf(linked));
        } catch (NoSuchFileException e) {
            throw new IOException(linked + " is a hard link to a file outside " + old, e);
        }
    }

    private void buildIndex() throws IOException {
        Files.createDirectory(index);
        for (Path root : roots) {
            Files.walkFileTree(old.resolve(root), new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                    if (isLinked(file)) {
                        Files.createSymbolicLink(entryOf(file), old.relativize(file));
                    }
                    return FileVisitResult.CONTINUE;
                }
            });
        }
    }

    private Path entryOf(Path file) throws IOException {
        return index.resolve(Files.getAttribute(file, "unix:dev") + "-" + Files.getAttribute(file, "unix:ino"));
    }

    static boolean isLinked(Path file) throws IOException {
        return Files.isRegularFile(file) && (Integer) Files.getAttribute(file, "unix:nlink") > 1;
    }
}
