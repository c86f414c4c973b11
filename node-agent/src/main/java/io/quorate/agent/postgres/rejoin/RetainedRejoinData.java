package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.observation.RetainedCommits;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.rejoin.DivergenceSummary.Removal;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the data that rejoins have discarded and that is still retained. Copies of WAL are stored in the state
 * directory under a quota, and the oldest are removed when it is exceeded. Whole data directories are stored next to
 * the data directory; the agent deletes them only on request.
 */
public final class RetainedRejoinData {
    private static final Logger LOG = LoggerFactory.getLogger(RetainedRejoinData.class);

    /** The suffix of a copy that is not complete yet. The originals are then still in place. */
    private static final String COPYING = ".copying";

    private static final String DELETING = ".deleting";

    /** Marks the name of a directory with relation data that the source of a rewind has lost. */
    static final String MISSING = "-missing-";

    /** Marks the name of a directory with the other relation data of a rewind that had no WAL to save. */
    static final String WITHOUT_WAL = "-relations-";

    private static final String FORK = "[0-9]+-[0-9a-f]+";

    private final ServerFiles files;
    private final DurableFiles writer;
    private final RetainedDataIndex index;
    private final long quota;

    RetainedRejoinData(ServerFiles files, DurableFiles writer, long quota) {
        this.files = files;
        this.writer = writer;
        this.index = new RetainedDataIndex(files, writer);
        this.quota = quota;
    }

    public static RetainedRejoinData of(ServerContext context) {
        return new RetainedRejoinData(
                context.files(), context.writer(), context.settings().divergentWalQuota());
    }

    /**
     * A directory with retained WAL, or with only a summary.
     *
     * @param text the content of its summary; empty if there is none
     */
    record RetainedCopy(Path path, String text, Removal removal) {
        long bytes() throws IOException {
            return bytesBelow(path);
        }

        boolean hasOnlyRelations() {
            return name().contains(WITHOUT_WAL);
        }

        /** Returns false for WAL that was discarded to follow a source, because its commits may have been acknowledged. */
        boolean isRemovable() {
            return holdsWal() && removal == Removal.QUOTA;
        }

        Optional<DivergenceSummary> summary() {
            return DivergenceSummary.parse(text);
        }

        /** Returns the commits that the summary counts, or empty if there are none. */
        Optional<RetainedCommits> commits() {
            return summary()
                    .filter(summary -> summary.contents().commits() > 0)
                    .map(summary -> new RetainedCommits(
                            summary.divergence().fork().timeline(),
                            summary.contents().commits(),
                            summary.isComplete(),
                            String.valueOf(holdsWal() ? path : wal().getParent())));
        }

        /** Returns the location of the WAL that the summary describes. */
        Path wal() {
            return DivergenceSummary.value(text, DivergenceSummary.LOCATION_KEY)
                    .filter(name -> name.indexOf('\0') < 0)
                    .map(Path::of)
                    .orElse(path);
        }

        /** Returns true if the directory contains WAL. The summary of a retained data directory takes almost no space. */
        boolean holdsWal() {
            return wal().equals(path);
        }

        String name() {
            return String.valueOf(path.getFileName());
        }
    }

    /**
     * A retained data directory.
     *
     * @param bytes its size; empty if it has not been measured
     */
    record RetainedDirectory(Path path, Optional<Long> bytes) {}

    long quota() {
        return quota;
    }

    public RetainedDataIndex index() {
        return index;
    }

    /** Returns the retained copies of WAL, oldest first. */
    List<RetainedCopy> copies() throws IOException {
        List<RetainedCopy> found = new ArrayList<>();
        for (Path path : directories(
                files.divergent(),
                name -> name.matches(DataDirectorySwap.TIMESTAMP + "(" + WITHOUT_WAL + FORK + ")?"))) {
            Path summary = path.resolve(DivergenceSummary.FILE);
            String text = Files.exists(summary) ? read(summary) : "";
            found.add(new RetainedCopy(path, text, Removal.in(text)));
        }
        return found;
    }

    private static long bytesOf(List<RetainedCopy> copies) throws IOException {
        long bytes = 0;
        for (RetainedCopy copy : copies) {
            bytes += copy.bytes();
        }
        return bytes;
    }

    /** Returns the directories with relation data that a primary has lost. The quota neither counts nor removes them. */
    List<Path> missingOnSource() throws IOException {
        return directories(files.divergent(), name -> name.matches(DataDirectorySwap.TIMESTAMP + MISSING + FORK));
    }

    /** Returns the retained data directories, oldest first. */
    List<RetainedDirectory> movedDirectories() throws IOException {
        Map<String, Long> sizes = index.movedBytes();
        return new RetainedDirectories(files)
                .moved().stream()
                        .map(path -> new RetainedDirectory(
                                path, Optional.ofNullable(sizes.get(String.valueOf(path.getFileName())))))
                        .toList();
    }

    /** Records the size of a retained data directory and of the directories that it links to. A failure is only logged. */
    public void recordSize(Path retained) {
        try {
            long bytes = bytesBelow(retained);
            List<Path> inUse = LinkedDirectories.of(files.data());
            for (Path external : LinkedDirectories.of(retained)) {
                bytes += bytesBelow(external, inUse);
            }
            index.moved(retained, bytes);
        } catch (IOException e) {
            LOG.atWarn().setCause(e).log("could not measure the size of the retained data directory {}", retained);
        }
    }

    /** Creates a directory for copies in progress. {@link #finishCopies} makes it one of the {@link #copies}. */
    Path beginCopies() throws IOException {
        Path path = files.divergent().resolve(DataDirectorySwap.timestamp() + COPYING);
        writer.makeDirectory(path);
        return path;
    }

    Path finishCopies(Path copying) throws IOException {
        String name = String.valueOf(copying.getFileName());
        Path path = copying.resolveSibling(name.substring(0, name.length() - COPYING.length()));
        DurableFiles.syncDirectory(copying);
        writer.rename(copying, path);
        return path;
    }

    /**
     * Removes the oldest copies until the given number of additional bytes fits under the quota. Each removal is
     * recorded in the agent log and the index.
     *
     * @param spared the copy that was just made, which is never removed
     */
    void removeBeyondQuota(long moreBytes, Optional<Path> spared) throws IOException {
        List<RetainedCopy> copies = copies();
        long total = moreBytes + bytesOf(copies);
        for (RetainedCopy oldest : copies) {
            if (total <= quota) {
                return;
            }
            if (oldest.isRemovable() && !spared.equals(Optional.of(oldest.path()))) {
                String why = "the copies of discarded WAL used " + total
                        + " bytes, more than postgres.divergent_wal_quota (" + quota + ")";
                long bytes = oldest.bytes();
                index.removed(oldest.name(), bytes, why);
                remove(oldest.path());
                LOG.atWarn()
                        .addKeyValue("operation", "rewind")
                        .log("removed the oldest copy of discarded WAL, {} ({} bytes): {}", oldest.path(), bytes, why);
                total -= bytes;
            }
        }
    }

    /** Returns the number of bytes that {@link #removeBeyondQuota} would free. */
    long removable(long moreBytes) throws IOException {
        List<RetainedCopy> copies = copies();
        long total = moreBytes + bytesOf(copies);
        long freed = 0;
        for (RetainedCopy oldest : copies) {
            if (total - freed <= quota) {
                break;
            }
            freed += oldest.isRemovable() ? oldest.bytes() : 0;
        }
        return freed;
    }

    /** Reads a file leniently, because it may contain invalid bytes after a power failure. */
    private static String read(Path file) throws IOException {
        return new String(SmallFiles.readAllBytes(file), StandardCharsets.UTF_8);
    }

    /** Renames a copy so that it no longer counts as one, and returns the new path. */
    Path beginDeletion(Path copy) throws IOException {
        Path path = copy.resolveSibling(copy.getFileName() + DELETING);
        writer.rename(copy, path);
        return path;
    }

    List<Path> beingDeleted() throws IOException {
        return directories(files.divergent(), name -> name.endsWith(DELETING));
    }

    /** Returns the name that an operator uses for a copy, also once its deletion has begun. */
    static String nameOf(Path copy) {
        return "divergent/" + String.valueOf(copy.getFileName()).replace(DELETING, "");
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
     * @param excluded the subdirectories to exclude, because they belong to other data
     */
    static long bytesBelow(Path directory, Collection<Path> excluded) throws IOException {
        AtomicLong bytes = new AtomicLong();
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path below, BasicFileAttributes attributes) {
                return excluded.contains(below) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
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
        for (Path path : directories(files.divergent(), name -> name.endsWith(COPYING))) {
            LOG.atInfo().log("removing unfinished copies of WAL; the originals were not discarded: {}", path);
            remove(path);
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
        return List.copyOf(found);
    }

    public static void remove(Path directory) throws IOException {
        FileTree.remove(directory);
    }
}
