package io.quorate.agent.os;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** Writes files atomically and durably, so that a file is either complete or absent even after a power failure. State files also get their {@link Checksums}. */
public final class DurableFiles {
    private static final Set<PosixFilePermission> FILE = PosixFilePermissions.fromString("rw-------");
    private static final Set<PosixFilePermission> DIRECTORY = PosixFilePermissions.fromString("rwx------");

    /** The owner to assign to new files, or empty for the agent's own files. */
    private final Optional<FileOwner> owner;

    private final boolean isSecret;

    private DurableFiles(Optional<FileOwner> owner, boolean isSecret) {
        this.owner = owner;
        this.isSecret = isSecret;
    }

    /**
     * Returns a writer for PostgreSQL's files, which are owned by the PostgreSQL user and readable only by that user.
     */
    public static DurableFiles ownedBy(FileOwner owner) {
        return new DurableFiles(Optional.of(owner), true);
    }

    /** Returns a writer for files that belong to the agent, whose permissions follow the agent's umask. */
    public static DurableFiles ofAgent() {
        return new DurableFiles(Optional.empty(), false);
    }

    /** Returns a writer for secret files, which only the agent's user can read. */
    public static DurableFiles secretsOfAgent() {
        return new DurableFiles(Optional.empty(), true);
    }

    private FileAttribute<?>[] attributes(Set<PosixFilePermission> secretPermissions) {
        return isSecret
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(secretPermissions)}
                : new FileAttribute<?>[0];
    }

    private void assignOwner(Path created) throws IOException {
        if (owner.isPresent()) {
            owner.get().assignTo(created);
        }
    }

    /** Replaces the file's content atomically and durably. A reader sees either the old text or the new text. */
    public void write(Path file, String text) throws IOException {
        write(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Replaces the file's content with the given bytes, atomically and durably. */
    public void write(Path file, byte[] content) throws IOException {
        put(file, content, true);
        syncParent(file);
        Checksums.recordExistence(file);
    }

    /**
     * Replaces the file's content atomically, but without fsync. This is for files that are rewritten at every start
     * and need not survive a power failure.
     */
    public void writeForThisRun(Path file, String text) throws IOException {
        writeForThisRun(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Replaces the file's content with the given bytes atomically, but without fsync. */
    public void writeForThisRun(Path file, byte[] content) throws IOException {
        put(file, content, false);
    }

    private void put(Path file, byte[] content, boolean isDurable) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".next");
        Files.deleteIfExists(next);
        // One call creates and opens the file, so that the directory's owner cannot put a link in its place.
        try (FileChannel channel = FileChannel.open(
                next, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), attributes(FILE))) {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            Checksums.attach(file, next, content);
            if (isDurable) {
                channel.force(true);
            }
        }
        assignOwner(next);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    /** Writes the file durably if its content differs from the text. Returns true if the file was written. */
    public boolean writeChanged(Path file, String text) throws IOException {
        byte[] content = text.getBytes(StandardCharsets.UTF_8);
        boolean differs = !hasContent(file, content);
        if (differs) {
            write(file, content);
        }
        return differs;
    }

    /** Works like {@link #writeChanged}, but without fsync, for files that are rewritten at every start. */
    public boolean writeChangedForThisRun(Path file, String text) throws IOException {
        return writeChangedForThisRun(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Writes the file without fsync if its content differs from the given bytes. Returns true if the file was written.
     */
    public boolean writeChangedForThisRun(Path file, byte[] content) throws IOException {
        boolean differs = !hasContent(file, content);
        if (differs) {
            writeForThisRun(file, content);
        }
        return differs;
    }

    private static boolean hasContent(Path file, byte[] content) throws IOException {
        // Compare bytes, because the file may not be valid text after a power failure.
        return Files.exists(file)
                && Files.size(file) == content.length
                && Arrays.equals(Files.readAllBytes(file), content);
    }

    /** Creates the directory and any missing parent directories. */
    public void makeDirectory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !Files.isDirectory(parent)) {
            makeDirectory(parent);
        }
        Files.createDirectory(directory, attributes(DIRECTORY));
        assignOwner(directory);
        syncParent(directory);
    }

    /** Copies a file and syncs its content. The directory entry is durable only after {@link #syncDirectory}. */
    public void copy(Path from, Path to) throws IOException {
        Files.copy(from, to);
        Files.setPosixFilePermissions(to, FILE);
        try (FileChannel channel = FileChannel.open(to, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
        assignOwner(to);
    }

    public void delete(Path file) throws IOException {
        if (Files.deleteIfExists(file)) {
            syncParent(file);
        }
    }

    /** Renames a file atomically within one file system, and syncs both parent directories. */
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        syncParent(from);
        syncParent(to);
    }

    private static void syncParent(Path path) throws IOException {
        Path parent = Objects.requireNonNull(path.toAbsolutePath().getParent(), "the file has no parent directory");
        syncDirectory(parent);
    }

    public static void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
