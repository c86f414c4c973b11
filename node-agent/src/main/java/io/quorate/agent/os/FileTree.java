package io.quorate.agent.os;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/** Removes directory trees without listing them in memory, because a data directory can have millions of files. */
public final class FileTree {
    /** Some network file systems skip entries of a directory that changes while it is read, so it is read again. */
    private static final int MAX_PASSES = 32;

    private FileTree() {}

    /** Is notified of each removed file, and can end the removal by throwing an exception. */
    @FunctionalInterface
    public interface Listener {
        void removed() throws IOException;
    }

    /** Removes the directory and everything in it. Symbolic links are removed but not followed. */
    public static void remove(Path directory) throws IOException {
        remove(directory, () -> {});
    }

    /** Works like {@link #remove(Path)}, and reports each file. */
    public static void remove(Path directory, Listener listener) throws IOException {
        if (!Files.readAttributes(directory, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                .isDirectory()) {
            Files.deleteIfExists(directory);
            listener.removed();
            return;
        }
        for (int pass = 1; ; pass++) {
            removeEntries(directory, listener);
            try {
                Files.deleteIfExists(directory);
                return;
            } catch (DirectoryNotEmptyException e) {
                if (pass == MAX_PASSES) {
                    throw e;
                }
            }
        }
    }

    private static void removeEntries(Path directory, Listener listener) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                    remove(entry, listener);
                } else {
                    Files.deleteIfExists(entry);
                    listener.removed();
                }
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
    }
}
