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

/** Writes files that are whole or not there, also after a loss of power. */
public final class DurableFiles {
    private static final Set<PosixFilePermission> FILE = PosixFilePermissions.fromString("rw-------");
    private static final Set<PosixFilePermission> DIRECTORY = PosixFilePermissions.fromString("rwx------");

    /** Empty for files of the agent itself. */
    private final Optional<FileOwner> owner;

    private final boolean isSecret;

    private DurableFiles(Optional<FileOwner> owner, boolean isSecret) {
        this.owner = owner;
        this.isSecret = isSecret;
    }

    /** For files of PostgreSQL: owned by its user, and readable by nobody else. */
    public static DurableFiles ownedBy(FileOwner owner) {
        return new DurableFiles(Optional.of(owner), true);
    }

    /** For files of the agent, which people may read as far as its umask lets them. */
    public static DurableFiles ofAgent() {
        return new DurableFiles(Optional.empty(), false);
    }

    /** For files of the agent that nobody else may read. */
    public static DurableFiles secretsOfAgent() {
        return new DurableFiles(Optional.empty(), true);
    }

    private FileAttribute<?>[] attributes(Set<PosixFilePermission> ofSecret) {
        return isSecret
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(ofSecret)}
                : new FileAttribute<?>[0];
    }

    private void give(Path created) throws IOException {
        if (owner.isPresent()) {
            owner.get().give(created);
        }
    }

    /** Replaces the file's content at one instant: a reader sees the old text or the new one. */
    public void write(Path file, String text) throws IOException {
        write(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** The same with any content. */
    public void write(Path file, byte[] content) throws IOException {
        put(file, content, true);
        syncParent(file);
    }

    /** The same for a file that every start writes anew: whether it outlives a loss of power does not matter. */
    public void writeForThisRun(Path file, String text) throws IOException {
        writeForThisRun(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** The same with any content. */
    public void writeForThisRun(Path file, byte[] content) throws IOException {
        put(file, content, false);
    }

    private void put(Path file, byte[] content, boolean isDurable) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".next");
        Files.deleteIfExists(next);
        Files.createFile(next, attributes(FILE));
        try (FileChannel channel = FileChannel.open(next, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            if (isDurable) {
                channel.force(true);
            }
        }
        give(next);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    /** Writes only when the text differs from what stands there; true when it did. */
    public boolean writeChanged(Path file, String text) throws IOException {
        byte[] content = text.getBytes(StandardCharsets.UTF_8);
        boolean differs = !holds(file, content);
        if (differs) {
            write(file, content);
        }
        return differs;
    }

    /** {@link #writeChanged} for what every start writes anew. */
    public boolean writeChangedForThisRun(Path file, String text) throws IOException {
        return writeChangedForThisRun(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** The same with any content. */
    public boolean writeChangedForThisRun(Path file, byte[] content) throws IOException {
        boolean differs = !holds(file, content);
        if (differs) {
            writeForThisRun(file, content);
        }
        return differs;
    }

    private static boolean holds(Path file, byte[] content) throws IOException {
        // By bytes: after a loss of power a file may hold anything.
        return Files.exists(file) && Arrays.equals(Files.readAllBytes(file), content);
    }

    /** Makes the directory, and those above it, if it is missing. */
    public void makeDirectory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !Files.isDirectory(parent)) {
            makeDirectory(parent);
        }
        Files.createDirectory(directory, attributes(DIRECTORY));
        give(directory);
        syncParent(directory);
    }

    /** A copy whose content is durable; its name is so after {@link #syncDirectory}. */
    public void copy(Path from, Path to) throws IOException {
        Files.copy(from, to);
        Files.setPosixFilePermissions(to, FILE);
        try (FileChannel channel = FileChannel.open(to, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
        give(to);
    }

    public void delete(Path file) throws IOException {
        if (Files.deleteIfExists(file)) {
            syncParent(file);
        }
    }

    /** Renames within one file system; both parents are durable afterwards. */
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        syncParent(from);
        syncParent(to);
    }

    private static void syncParent(Path path) throws IOException {
        Path parent = Objects.requireNonNull(path.toAbsolutePath().getParent(), "a file lies in a directory");
        syncDirectory(parent);
    }

    public static void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
