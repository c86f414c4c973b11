package io.quorate.agent.postgres.wal;

import io.quorate.agent.postgres.datadir.Deadline;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lists one {@code archive_status} directory for all tasks of the agent. A long listing is reused for a time that grows
 * with its length, so the cost of periodic checks does not grow with the backlog. This class is thread-safe.
 */
final class ArchiveStatusScan {
    /** A shorter listing is cheap, and is never reused. */
    private static final int MIN_REUSED_FILES = 1000;

    private static final Duration REUSE_PER_FILE = Duration.ofMillis(1);
    private static final Duration MAX_REUSE = Duration.ofMinutes(2);

    /** An agent has one entry for {@code pg_wal}, and one for the rescued WAL of each database system. */
    private static final Map<Path, ArchiveStatusScan> BY_DIRECTORY = new ConcurrentHashMap<>();

    private final Path directory;
    private Optional<Listing> last = Optional.empty();

    /**
     * The files that had a status at one moment. They may have been archived or removed since.
     *
     * @param marked the files that were queued or withheld
     */
    record Listing(WalNames marked, WalNames queued, WalNames withheld, Deadline expiry) {}

    private ArchiveStatusScan(Path directory) {
        this.directory = directory;
    }

    static ArchiveStatusScan of(Path directory) {
        return BY_DIRECTORY.computeIfAbsent(directory, ArchiveStatusScan::new);
    }

    /** Returns the last listing if it may be reused. It lacks the files that PostgreSQL has queued since. */
    synchronized Optional<Listing> reusable() {
        return last.filter(listing -> !listing.expiry.hasPassed());
    }

    synchronized Listing recent() throws IOException {
        Optional<Listing> reused = reusable();
        return reused.isPresent() ? reused.get() : now();
    }

    synchronized Listing now() throws IOException {
        WalNames marked = new WalNames();
        WalNames queued = new WalNames();
        WalNames withheld = new WalNames();
        if (!Files.notExists(directory)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
                for (Path file : files) {
                    String status = String.valueOf(file.getFileName());
                    boolean isWithheld = status.endsWith(WalSegments.HELD);
                    if (isWithheld || status.endsWith(WalSegments.READY)) {
                        String name = status.substring(0, status.lastIndexOf('.'));
                        marked.addListed(name, directory);
                        (isWithheld ? withheld : queued).add(name);
                    }
                }
            } catch (DirectoryIteratorException e) {
                throw e.getCause();
            }
        }
        Listing listing = new Listing(
                marked,
                queued,
                withheld,
                Deadline.in(REUSE_PER_FILE.multipliedBy(marked.size())).atMost(MAX_REUSE));
        last = marked.size() < MIN_REUSED_FILES ? Optional.empty() : Optional.of(listing);
        return listing;
    }

    synchronized void invalidate() {
        last = Optional.empty();
    }
}
