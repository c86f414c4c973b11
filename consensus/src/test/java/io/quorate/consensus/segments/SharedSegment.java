package io.quorate.consensus.segments;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The System V shared memory segment of a PostgreSQL server. The segment of a killed server remains until another
 * server starts in the same directory, so it leaks if that directory is removed. A machine has 4096 segments, and
 * PostgreSQL cannot start when all are in use.
 *
 * @param creator the process ID of the server; it is needed because segment IDs are reused and a lock file may be stale
 */
public record SharedSegment(String id, String creator) {
    private static final Path ALL = Path.of("/proc/sysvipc/shm");
    private static final int ID_COLUMN = 1;
    private static final int CREATOR_COLUMN = 4;
    private static final int ATTACHED_COLUMN = 6;

    private static final String LOCK_FILE = "postmaster.pid";
    /**
     * The line of the lock file that contains the segment's key and ID (see src/include/utils/pidfile.h in PostgreSQL).
     */
    private static final int SEGMENT_LINE = 6;

    private static final int TIMEOUT_SECONDS = 30;

    /** Returns the segment that the lock file in this data directory names. */
    public static Optional<SharedSegment> of(Path dataDirectory) throws IOException {
        Path file = dataDirectory.resolve(LOCK_FILE);
        List<String> lines =
                Files.isRegularFile(file) ? Files.readAllLines(file, StandardCharsets.ISO_8859_1) : List.of();
        if (lines.size() <= SEGMENT_LINE) {
            return Optional.empty();
        }
        // A server in single-user mode writes its process ID as a negative number.
        String pid = lines.get(0).strip().replace("-", "");
        return columns(lines.get(SEGMENT_LINE)).stream().skip(1).findFirst().map(id -> new SharedSegment(id, pid));
    }

    /** Removes the segments of all killed servers in or below a directory that is about to be deleted. */
    public static void releaseBelow(Path directory) throws IOException {
        List<Path> lockFiles;
        try (Stream<Path> tree = Files.walk(directory)) {
            lockFiles = tree.filter(path -> path.endsWith(LOCK_FILE)).toList();
        }
        for (Path file : lockFiles) {
            Optional<SharedSegment> segment = of(file.resolve("..").normalize());
            if (segment.isPresent() && segment.get().isAbandoned()) {
                segment.get().release();
            }
        }
    }

    public boolean exists() throws IOException {
        return row().isPresent();
    }

    private boolean isAbandoned() throws IOException {
        return row().filter(row -> row.get(ATTACHED_COLUMN).equals("0")).isPresent();
    }

    private Optional<List<String>> row() throws IOException {
        return Files.readAllLines(ALL).stream()
                .map(SharedSegment::columns)
                .filter(row ->
                        row.get(ID_COLUMN).equals(id) && row.get(CREATOR_COLUMN).equals(creator))
                .findFirst();
    }

    private void release() throws IOException {
        Process ipcrm =
                new ProcessBuilder("ipcrm", "-m", id).redirectErrorStream(true).start();
        ipcrm.onExit().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        if (exists()) {
            throw new IOException("could not remove " + this + ": "
                    + new String(ipcrm.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    private static List<String> columns(String line) {
        return List.of(line.strip().split(" +"));
    }
}
