package io.quorate.client.pool;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.util.Objects;
import java.util.Optional;

/**
 * Reads and replaces the small, private files of a pool. No link is followed, because root does this in directories that
 * PgBouncer's user can write to. A character of the text is one byte of the file, so any encoding is preserved.
 *
 * @param owner the owner of the written files; empty for the current user
 */
record PoolFiles(Optional<UserPrincipal> owner) {
    static final PoolFiles OWN = new PoolFiles(Optional.empty());
    private static final int MAX_BYTES = 1 << 20;

    /** Returns the content of the file, or an empty text if it does not exist. */
    static String read(Path file) throws IOException {
        if (Files.notExists(file, LinkOption.NOFOLLOW_LINKS)) {
            return "";
        }
        if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) || Files.size(file) > MAX_BYTES) {
            throw new IOException("could not read " + file + ": expected a regular file of at most 1 MiB");
        }
        try (InputStream input = Files.newInputStream(file, LinkOption.NOFOLLOW_LINKS)) {
            return new String(input.readNBytes(MAX_BYTES), StandardCharsets.ISO_8859_1);
        }
    }

    /** Returns the UTF-8 bytes of a text as characters, for {@link #write}. */
    static String bytesOf(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** Replaces the file atomically. Only its owner can read it. */
    void write(Path file, String text) throws IOException {
        Path next = Files.createTempFile(file.toAbsolutePath().resolveSibling("."), ".quorate", ".new");
        try {
            Files.writeString(
                    next,
                    text,
                    StandardCharsets.ISO_8859_1,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DSYNC,
                    LinkOption.NOFOLLOW_LINKS);
            setOwner(next);
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(next);
        }
    }

    void createDirectory(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            setOwner(Files.createDirectories(directory));
        }
    }

    private void setOwner(Path path) throws IOException {
        if (owner.isPresent()) {
            Objects.requireNonNull(
                            Files.getFileAttributeView(path, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS))
                    .setOwner(owner.get());
        }
    }
}
