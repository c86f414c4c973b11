package io.quorate.client.pool;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.client.Endpoint;
import io.quorate.client.invocation.HostAddresses;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * The file with database definitions that pgbouncer.ini includes. Every exception has a message for the user that
 * starts with the file's path.
 */
public final class DatabasesFile {
    private static final long MAX_BYTES = 16 << 20;

    private final Path path;

    public DatabasesFile(Path path) {
        this.path = path.toAbsolutePath();
    }

    Path path() {
        return path;
    }

    /** Checks that the file can be parsed and replaced, without changing it. */
    public void check() throws IOException {
        Path directory = directoryOf(target());
        if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
            throw new IOException(path + " cannot be replaced: expected a file in a directory that user "
                    + System.getProperty("user.name") + " can write to");
        }
        try {
            var _ = DatabasesText.pointedAt(read(), new Endpoint("any", 1));
        } catch (IOException e) {
            throw withPath(e);
        }
    }

    /** Points all databases in the file at the primary. Returns true if the file was changed or created. */
    boolean pointAt(Endpoint primary) throws IOException {
        try {
            String text = read();
            String pointed = DatabasesText.pointedAt(text, primary);
            if (!pointed.equals(text)) {
                replace(pointed);
            }
            return !pointed.equals(text);
        } catch (IOException e) {
            throw withPath(e);
        }
    }

    Set<String> targets() throws IOException {
        return DatabasesText.targets(read());
    }

    /** Returns true if all databases have the primary's host name, or one of the addresses of that name. */
    boolean pointsAt(Endpoint primary) throws IOException {
        String text = read();
        if (DatabasesText.pointedAt(text, primary).equals(text)) {
            return true;
        }
        boolean hasAddress = DatabasesText.targets(text).stream()
                .anyMatch(target -> HostAddresses.isNumeric(new Endpoint(target.split(" ", -1)[0], primary.port())));
        for (InetAddress address : hasAddress ? addressesOf(primary) : List.<InetAddress>of()) {
            if (DatabasesText.pointedAt(text, new Endpoint(address.getHostAddress(), primary.port()))
                    .equals(text)) {
                return true;
            }
        }
        return false;
    }

    /** Returns no address for an unknown name, so that the primaries of the other clusters are still compared. */
    private static List<InetAddress> addressesOf(Endpoint primary) {
        try {
            return HostAddresses.of(primary.host());
        } catch (UnknownHostException unresolved) {
            return List.of();
        }
    }

    private String read() throws IOException {
        if (Files.notExists(path)) {
            return "";
        }
        if (!Files.isRegularFile(path) || Files.size(path) > MAX_BYTES) {
            throw new IOException("not a databases file: expected a regular file of at most 16 MB");
        }
        return Files.readString(path, ISO_8859_1);
    }

    /**
     * Replaces the file atomically and durably, because PgBouncer can read it at any time, including after a power
     * failure.
     */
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

    /** Returns the real path of the file, so that replacing it preserves a symbolic link. */
    private Path target() throws IOException {
        return Files.exists(path) ? path.toRealPath() : path;
    }

    private static Path directoryOf(Path file) {
        return Objects.requireNonNullElse(file.getParent(), file);
    }

    private IOException withPath(IOException e) {
        String why = e instanceof AccessDeniedException
                ? "permission denied for user " + System.getProperty("user.name")
                : FailureText.of(e);
        return new IOException(path + ": " + why, e);
    }
}
