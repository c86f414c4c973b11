package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;

/**
 * The end of a log file at one moment. It finds the text that was written later, even if logrotate has truncated or
 * renamed the file in between. The size alone cannot do that, because a truncated file may have grown again.
 *
 * @param inode identifies the file across a rename; empty if the file did not exist
 * @param lastBytes the bytes before {@code size}, in hexadecimal
 */
record LogPosition(Path file, Optional<Object> inode, long size, String lastBytes) {
    private static final int COMPARED_BYTES = 256;

    /** Returns the position before the first byte of a file. */
    static LogPosition startOf(Path file) {
        return new LogPosition(file, Optional.empty(), 0, "");
    }

    /** Returns the current end of the file, or its start if it does not exist. */
    static LogPosition endOf(Path file) throws IOException {
        Optional<Object> inode = inodeOf(file);
        if (inode.isEmpty()) {
            return startOf(file);
        }
        try (RandomAccessFile reader = open(file)) {
            long size = reader.length();
            return new LogPosition(file, inode, size, bytesBefore(reader, size));
        }
    }

    /** Returns the text that was written after this position, limited to its last {@code maxBytes} bytes. */
    String textSince(int maxBytes) throws IOException {
        Optional<Object> now = inodeOf(file);
        if (now.isPresent() && now.equals(inode) && isContinuedIn(file)) {
            return read(file, size, maxBytes);
        }
        String later = now.isPresent() ? read(file, 0, maxBytes) : "";
        Optional<Path> rotated = now.equals(inode) ? firstCopy() : renamed();
        return rotated.isPresent() && later.length() < maxBytes && isContinuedIn(rotated.get())
                ? read(rotated.get(), size, maxBytes - later.length()) + later
                : later;
    }

    /** Returns the copy that logrotate's copytruncate or the agent makes before it truncates the file. */
    private Optional<Path> firstCopy() {
        return Optional.of(LogRotation.copyOf(file)).filter(copy -> size > 0 && Files.isReadable(copy));
    }

    /** Finds the file under its new name. PostgreSQL keeps writing to it, because it never reopens standard error. */
    private Optional<Path> renamed() throws IOException {
        Path directory = file.getParent();
        if (inode.isEmpty() || directory == null) {
            return Optional.empty();
        }
        try (DirectoryStream<Path> siblings = Files.newDirectoryStream(directory)) {
            for (Path sibling : siblings) {
                if (Files.isRegularFile(sibling) && inodeOf(sibling).equals(inode)) {
                    return Optional.of(sibling);
                }
            }
            return Optional.empty();
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
    }

    private boolean isContinuedIn(Path candidate) throws IOException {
        try (RandomAccessFile reader = open(candidate)) {
            return reader.length() >= size && bytesBefore(reader, size).equals(lastBytes);
        }
    }

    private static Optional<Object> inodeOf(Path file) throws IOException {
        try {
            return Optional.ofNullable(
                    Files.readAttributes(file, BasicFileAttributes.class).fileKey());
        } catch (NoSuchFileException missing) {
            return Optional.empty();
        }
    }

    private static String bytesBefore(RandomAccessFile reader, long end) throws IOException {
        return HexFormat.of().formatHex(bytes(reader, Math.max(0, end - COMPARED_BYTES), end));
    }

    private static String read(Path file, long from, int maxBytes) throws IOException {
        return RawText.readableEnd(lastBytes(file, from, maxBytes));
    }

    /** Returns the bytes from the given offset to the end of the file, limited to the last {@code maxBytes}. */
    static byte[] lastBytes(Path file, long from, int maxBytes) throws IOException {
        try (RandomAccessFile reader = open(file)) {
            long end = reader.length();
            return bytes(reader, Math.max(Math.min(from, end), end - maxBytes), end);
        }
    }

    /** Returns fewer bytes than requested if the file is truncated during the read. */
    private static byte[] bytes(RandomAccessFile reader, long start, long end) throws IOException {
        byte[] bytes = new byte[(int) (end - start)];
        reader.seek(start);
        int length = 0;
        while (length < bytes.length) {
            int count = reader.read(bytes, length, bytes.length - length);
            if (count < 0) {
                break;
            }
            length += count;
        }
        return Arrays.copyOf(bytes, length);
    }

    private static RandomAccessFile open(Path file) throws IOException {
        // Opening a named pipe would block until another process opens it too.
        if (!Files.isRegularFile(file)) {
            throw new IOException(file + " is not a regular file");
        }
        return new RandomAccessFile(file.toFile(), "r");
    }
}
