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

/** The file that PostgreSQL's messages go to, kept at a bounded size: one older file is kept beside it. */
public final class ServerLog {
    private static final long LIMIT = 16L << 20;
    private static final int TAIL = 1500;
    private static final int KEPT_WITHOUT_SPACE = 256 << 10;

    private final Path file;

    /** PostgreSQL's own note of where its collector writes; each start begins without it. */
    private final Path collecting;

    private final FileOwner owner;

    public ServerLog(ServerFiles files) {
        this.file = files.log();
        this.collecting = files.data().resolve("current_logfiles");
        this.owner = FileOwner.of(files.data());
    }

    public void make() throws IOException {
        if (Files.notExists(file)) {
            Files.createFile(file);
            owner.give(file);
        }
    }

    public long size() throws IOException {
        return Files.exists(file) ? Files.size(file) : 0;
    }

    /** Copies and empties it when it has grown too large. The server goes on writing at its end, which is then the beginning. On a nearly full volume only the end is copied, so that the rotation frees space and cannot prevent a start. */
    public void keepBounded() throws IOException {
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
        owner.give(older);
    }

    private void empty() throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(0);
        }
    }

    /**
     * For people: where the server's own collector has taken over, the end of the file that it writes now. It may begin before this start, so
     * nothing is decided by it.
     */
    public String toldSince(long size) {
        return collected().map(file -> tail(file, 0)).orElseGet(() -> tailSince(size));
    }

    /** The file with most of it for people, if there are several. */
    private Optional<Path> collected() {
        try {
            return Files.exists(collecting)
                    ? RawText.readable(RawText.read(collecting))
                            .lines()
                            .max(Comparator.comparing(line -> line.startsWith("stderr ")))
                            .map(line -> collecting.resolveSibling(line.substring(line.indexOf(' ') + 1)))
                    : Optional.empty();
        } catch (IOException | InvalidPathException unreadable) {
            return Optional.empty();
        }
    }

    /** The last lines that were written after the file had the given size, on one line for a message. */
    public String tailSince(long size) {
        return tail(file, size);
    }

    private static String tail(Path file, long size) {
        try {
            return "its log (" + file + ") ends with: "
                    + since(file, size, TAIL).strip().replace("\n", " | ");
        } catch (IOException e) {
            return "its log (" + file + ") cannot be read: " + e.getMessage();
        }
    }

    /** How large the file is that the server writes now, its collector's if that has taken over. */
    public long written() throws IOException {
        Path now = collected().orElse(file);
        return Files.exists(now) ? Files.size(now) : 0;
    }

    /** What has come to that file since it had the given size, at most so many bytes of its end. */
    public String since(long size, int most) throws IOException {
        return since(collected().orElse(file), size, most);
    }

    private static String since(Path file, long size, int most) throws IOException {
        try (RandomAccessFile reader = new RandomAccessFile(file.toFile(), "r")) {
            long end = reader.length();
            long start = Math.max(Math.min(size, end), end - most);
            byte[] bytes = new byte[(int) (end - start)];
            reader.seek(start);
            reader.readFully(bytes);
            return RawText.readableEnd(bytes);
        }
    }
}
