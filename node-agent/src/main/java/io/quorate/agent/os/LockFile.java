package io.quorate.agent.os;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The contents of {@code postmaster.pid}, which a server writes into its data directory (see
 * src/include/utils/pidfile.h in PostgreSQL). The file may be stale, and may contain garbage after a power failure. Its
 * second line is a path in an unknown encoding.
 */
public record LockFile(List<String> lines) {
    private static final int PORT = 3;
    private static final int LISTEN_ADDRESS = 5;
    private static final int STATUS = 7;

    public LockFile {
        lines = List.copyOf(lines);
    }

    public static Path in(Path dataDirectory) {
        return dataDirectory.resolve("postmaster.pid");
    }

    /** Reads the lock file of the data directory. Returns empty if the file does not exist. */
    public static Optional<LockFile> read(Path dataDirectory) throws IOException {
        try {
            return Optional.of(new LockFile(
                    RawText.read(in(dataDirectory)).lines().map(String::strip).toList()));
        } catch (NoSuchFileException none) {
            return Optional.empty();
        }
    }

    /**
     * Returns the process ID, including that of a single-user server, which is stored as a negative number. Returns
     * empty if the first line is not a valid ID, in which case PostgreSQL refuses to start.
     */
    public Optional<Long> pid() {
        return line(0).filter(line -> line.matches("-?0*[1-9][0-9]{0,9}")).map(line -> Math.abs(Long.parseLong(line)));
    }

    public Optional<String> port() {
        return line(PORT);
    }

    /** Returns the first address on which the server listens, which is blank if it has only Unix sockets. */
    public Optional<String> listenAddress() {
        return line(LISTEN_ADDRESS);
    }

    /** Returns the postmaster's status, such as {@code starting}, {@code ready} or {@code standby}. */
    public Optional<String> status() {
        return line(STATUS);
    }

    private Optional<String> line(int index) {
        return lines.size() > index ? Optional.of(lines.get(index)) : Optional.empty();
    }
}
