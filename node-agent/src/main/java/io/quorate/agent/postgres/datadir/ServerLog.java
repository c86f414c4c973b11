package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.FileOwner;
import io.quorate.agent.os.RawText;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.Optional;

/**
 * Manages the server log, the file that receives PostgreSQL's messages. The size is bounded by rotation, which keeps
 * one older file.
 */
public final class ServerLog {
    private static final long LIMIT = 16L << 20;
    private static final int TAIL = 1500;
    private static final int KEPT_WITHOUT_SPACE = 256 << 10;

    private final Path file;

    /**
     * PostgreSQL's {@code current_logfiles}, which names the files that the logging collector writes. It is absent at
     * the beginning of each start.
     */
    private final Path currentLogfiles;

    private final FileOwner owner;

    public ServerLog(ServerFiles files) {
        this.file = files.log();
        this.currentLogfiles = files.data().resolve("current_logfiles");
        this.owner = FileOwner.of(files.data());
    }

    public void createIfMissing() throws IOException {
        if (Files.notExists(file)) {
            Files.createFile(file);
            owner.assignTo(file);
        }
    }

    public long size() throws IOException {
        return Files.exists(file) ? Files.size(file) : 0;
    }

    /**
     * Copies and truncates the log when it has grown too large. The server appends, so it continues at the start of the
     * truncated file. On a nearly full volume only the end is copied, so that the rotation frees space and cannot
     * prevent a start.
     */
    public void rotateIfTooLarge() throws IOException {
        if (size() <= LIMIT) {
            return;
        }
        Path older = file.resolveSibling(file.getFileName() + ".1");
        Files.deleteIfExists(older);
        if (file.toFile().getUsableSpace() > size() + 2 * LIMIT) {
            Files.copy(file, older);
            empty();
        } else {
            String end = since(file, 0, KEPT_WITHOUT_SPACE);
            empty();
            Files.writeString(older, end);
        }
        owner.assignTo(older);
    }

    private void empty() throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(0);
        }
    }

    /**
     * Returns the end of the log for a message to the operator. If the logging collector is running, the text comes
     * from its current file and may predate this start, so it must not be used for decisions.
     */
    public String describeTailSince(long size) {
        return collectorFile().map(file -> tail(file, 0)).orElseGet(() -> tailSince(size));
    }

    /**
     * Returns the current file of the logging collector, if any. Among several files, the plain-text (stderr) one is
     * preferred.
     */
    private Optional<Path> collectorFile() {
        try {
            return Files.exists(currentLogfiles)
                    ? RawText.readable(RawText.read(currentLogfiles))
                            .lines()
                            .max(Comparator.comparing(line -> line.startsWith("stderr ")))
                            .map(line -> currentLogfiles.resolveSibling(line.substring(line.indexOf(' ') + 1)))
                    : Optional.empty();
        } catch (IOException | InvalidPathException unreadable) {
            return Optional.empty();
        }
    }

    /** Returns the last lines written after the log had the given size, joined into one line for a message. */
    public String tailSince(long size) {
        return tail(file, size);
    }

    private static String tail(Path file, long size) {
        try {
            return "the server log (" + file + ") ends with: "
                    + since(file, size, TAIL).strip().replace("\n", " | ");
        } catch (IOException e) {
            return "could not read the server log (" + file + "): " + e.getMessage();
        }
    }

    /**
     * Returns the size of the file that the server currently writes, which is the logging collector's file if the
     * collector is running.
     */
    public long currentFileSize() throws IOException {
        Path now = collectorFile().orElse(file);
        return Files.exists(now) ? Files.size(now) : 0;
    }

    /**
     * Returns the text appended to the server's current log file since it had the given size, limited to the last
     * {@code maxBytes} bytes.
     */
    public String since(long size, int maxBytes) throws IOException {
        return since(collectorFile().orElse(file), size, maxBytes);
    }

    private static String since(Path file, long size, int maxBytes) throws IOException {
        try (RandomAccessFile reader = new RandomAccessFile(file.toFile(), "r")) {
            long end = reader.length();
            long start = Math.max(Math.min(size, end), end - maxBytes);
            byte[] bytes = new byte[(int) (end - start)];
            reader.seek(start);
            reader.readFully(bytes);
            return RawText.readableEnd(bytes);
        }
    }
}
