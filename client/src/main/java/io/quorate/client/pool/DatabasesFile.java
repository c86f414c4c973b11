package io.quorate.client.pool;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.client.Endpoint;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/** The file of databases that pgbouncer.ini includes. Every failure has a message for people that begins with its path. */
public final class DatabasesFile {
    private static final long MOST_BYTES = 16 << 20;

    private final Path path;

    public DatabasesFile(Path path) {
        this.path = path.toAbsolutePath();
    }

    Path path() {
        return path;
    }

    /** Whether it can be kept; changes nothing. */
    public void check() throws IOException {
        Path directory = directoryOf(target());
        if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
            throw new IOException(path + " cannot be replaced: allowed is a file in a directory that "
                    + System.getProperty("user.name") + " can write to");
        }
        try {
            String unused = DatabasesText.pointedAt(read(), new Endpoint("any", 1));
        } catch (IOException e) {
            throw named(e);
        }
    }

    /** @return whether it was changed, or made */
    boolean pointAt(Endpoint primary) throws IOException {
        try {
            String text = read();
            String pointed = DatabasesText.pointedAt(text, primary);
            if (!pointed.equals(text)) {
                replace(pointed);
            }
            return !pointed.equals(text);
        } catch (IOException e) {
            throw named(e);
        }
    }

    private String read() throws IOException {
        if (Files.notExists(path)) {
            return "";
        }
        if (!Files.isRegularFile(path) || Files.size(path) > MOST_BYTES) {
            throw new IOException("is no file of databases: allowed is a file of up to 16 MB");
        }
        return Files.readString(path, ISO_8859_1);
    }

    /** PgBouncer may read it at any moment, also after the power has failed. */
    private void replace(String text) throws IOException {
        Path target = target();
        Path next = Files.createTempFile(directoryOf(target), ".databases", ".new");
        try {
            Files.writeString(next, text, ISO_8859_1, StandardOpenOption.WRITE, StandardOpenOption.DSYNC);
            if (Files.exists(target)) {
                Files.setPosixFilePermissions(next, Files.getPosixFilePermissions(target));
            }
            Files.move(next, target, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(next);
        }
    }

    /** A link stays one. */
    private Path target() throws IOException {
        return Files.exists(path) ? path.toRealPath() : path;
    }

    private static Path directoryOf(Path file) {
        return Objects.requireNonNullElse(file.getParent(), file);
    }

    private IOException named(IOException e) {
        String why = e instanceof AccessDeniedException
                ? "is not open to " + System.getProperty("user.name")
                : e.getMessage();
        return new IOException(path + ": " + why, e);
    }
}
