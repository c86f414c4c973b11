package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the data that rejoins have discarded and that is still retained. Copies of WAL are stored in the state
 * directory under a quota, and the oldest are removed when it is exceeded. Whole data directories are stored next to
 * the data directory; the agent counts them but never deletes them.
 */
public final class KeptAside {
    private static final Logger LOG = LoggerFactory.getLogger(KeptAside.class);
    private static final Pattern OURS = Pattern.compile("[0-9]{8}T[0-9]{6}\\.[0-9]{3}Z");

    /** The suffix of a copy that is not complete yet. The originals are then still in place. */
    private static final String COPYING = ".copying";

    private final ServerFiles files;
    private final DurableFiles writer;
    private final KeptIndex index;
    private final long quota;

    KeptAside(ServerFiles files, DurableFiles writer, long quota) {
        this.files = files;
        this.writer = writer;
        this.index = new KeptIndex(files, writer);
        this.quota = quota;
    }

    public static KeptAside of(ServerContext on) {
        return new KeptAside(on.files(), on.writer(), on.settings().divergentWalQuota());
    }

    /**
     * A directory with retained WAL, or with only a summary.
     *
     * @param bytes the size of its files
     * @param text the content of its summary; empty if there is none
     */
    record Kept(Path place, long bytes, String text) {
        Optional<DivergenceSummary> summary() {
            return DivergenceSummary.parse(text);
        }

        /** Returns the location of the WAL that the summary describes. */
        Path wal() {
            return DivergenceSummary.value(text, DivergenceSummary.PLACE)
                    .filter(name -> name.indexOf('\0') < 0)
                    .map(Path::of)
                    .orElse(place);
        }

        String name() {
            return String.valueOf(place.getFileName());
        }
    }

    /**
     * A retained data directory.
     *
     * @param bytes its size; empty if it has not been measured
     */
    public record Moved(Path place, Optional<Long> bytes) {}

    long quota() {
        return quota;
    }

    public KeptIndex index() {
        return index;
    }

    /** Returns the retained copies of WAL, oldest first. */
    List<Kept> copies() throws IOException {
        List<Kept> found = new ArrayList<>();
        for (Path place :
                directories(files.divergent(), name -> OURS.matcher(name).matches())) {
            Path summary = place.resolve(DivergenceSummary.FILE);
            found.add(new Kept(place, bytesBelow(place), Files.exists(summary) ? read(summary) : ""));
        }
        return found;
    }

    /** Returns the retained data directories, oldest first. */
    public List<Moved> movedDirectories() throws IOException {
        Map<String, Long> sizes = index.movedBytes();
        String prefix = files.beside(".moved-").getFileName() + "";
        Path parent = files.data().getParent();
        return parent == null
                ? List.of()
                : directories(parent, name -> name.startsWith(prefix)).stream()
                        .map(place ->
                                new Moved(place, Optional.ofNullable(sizes.get(String.valueOf(place.getFileName())))))
                        .toList();
    }

    /** Creates a directory for copies in progress. {@link #settle} makes it one of the {@link #copies}. */
    Path beginCopies() throws IOException {
        Path place = files.divergent().resolve(DirectoryPlaces.timeOfDay() + COPYING);
        writer.makeDirectory(place);
        return place;
    }

    Path settle(Path copying) throws IOException {
        String name = String.valueOf(copying.getFileName());
        Path place = copying.resolveSibling(name.substring(0, name.length() - COPYING.length()));
        DurableFiles.syncDirectory(copying);
        writer.rename(copying, place);
        return place;
    }

    /**
     * Removes the oldest copies until the given number of additional bytes fits under the quota. Each removal is
     * recorded in the agent log and the index.
     *
     * @param spared the copy that was just made, which is never removed
     */
    void removeBeyondQuota(long moreBytes, Optional<Path> spared) throws IOException {
        List<Kept> copies = copies();
        long total = moreBytes + copies.stream().mapToLong(Kept::bytes).sum();
        for (Kept oldest : copies) {
            if (total <= quota) {
                return;
            }
            if (holdsWal(oldest) && !spared.equals(Optional.of(oldest.place()))) {
                String why = "the copies of discarded WAL used " + total + " bytes, more than postgres.divergent_wal_quota (" + quota + ")";
                index.removed(oldest.name(), oldest.bytes(), why);
                remove(oldest.place());
                LOG.atWarn()
                        .addKeyValue("operation", "rewind")
                        .log(
                                "removed the oldest copy of discarded WAL, {} ({} bytes): {}",
                                oldest.place(),
                                oldest.bytes(),
                                why);
                total -= oldest.bytes();
            }
        }
    }

    /** Returns the number of bytes that {@link #removeBeyondQuota} would free. */
    long removable(long moreBytes) throws IOException {
        List<Kept> copies = copies();
        long total = moreBytes + copies.stream().mapToLong(Kept::bytes).sum();
        long freed = 0;
        for (Kept oldest : copies) {
            if (total - freed <= quota) {
                break;
            }
            freed += holdsWal(oldest) ? oldest.bytes() : 0;
        }
        return freed;
    }

    /** Reads a file leniently, because it may contain invalid bytes after a power failure. */
    private static String read(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    /** Returns true if the directory contains WAL. The summary of a retained data directory takes almost no space. */
    private static boolean holdsWal(Kept kept) {
        return kept.wal().equals(kept.place());
    }

    /**
     * Returns the total size of the files in a directory. Unreadable entries are skipped: the PostgreSQL user may not
     * read {@code lost+found}, and the server may remove WAL concurrently.
     */
    public static long bytesBelow(Path directory) throws IOException {
        return bytesBelow(directory, List.of());
    }

    /**
     * Returns the total size of the files in a directory.
     *
     * @param without the subdirectories to exclude, because they belong to other data
     */
    static long bytesBelow(Path directory, Collection<Path> without) throws IOException {
        AtomicLong bytes = new AtomicLong();
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path below, BasicFileAttributes attributes) {
                return without.contains(below) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                bytes.addAndGet(attributes.isRegularFile() ? attributes.size() : 0);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException unread) {
                return FileVisitResult.CONTINUE;
            }
        });
        return bytes.get();
    }

    /**
     * Removes the copies that an interrupted attempt has left. Its rewind never began, so the originals are still in
     * place.
     */
    void removeUnfinishedCopies() throws IOException {
        for (Path place : directories(files.divergent(), name -> name.endsWith(COPYING))) {
            LOG.atInfo().log("removing unfinished copies of WAL; the originals were not discarded: {}", place);
            remove(place);
        }
    }

    private static List<Path> directories(Path parent, Predicate<String> names) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(parent)) {
            for (Path entry : entries) {
                boolean isNamed = names.test(String.valueOf(entry.getFileName()));
                if (isNamed && Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                    found.add(entry);
                }
            }
        } catch (NoSuchFileException nothingKept) {
            return List.of();
        }
        found.sort(Comparator.naturalOrder());
        return found;
    }

    public static void remove(Path directory) throws IOException {
        FileTree.remove(directory);
    }
}
