package io.quorate.agent.postgres.rewind;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.datadir.DatabaseDirectories;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/**
 * Records the size of every relation file before pg_rewind runs, and removes what an interrupted run has appended or created.
 *
 * <p>pg_rewind copies all other files in full on every run. Of a relation's main fork it copies only the blocks that the target's WAL names, and
 * whatever lies beyond the target's file size. A second run copies the same blocks again, but it would trust the data that the first run appended,
 * which may be incomplete or may come from a source that has since lost it. The list is streamed, because there may be millions of files.
 */
public final class RelationSizes {
    private static final Pattern MAIN_FORK = Pattern.compile("([0-9]{1,10})(?:\\.([1-9][0-9]{0,8}))?");
    private static final String END_OF_LIST = "";
    private static final int BATCH_FILES = 5000;

    /** A directory with more files is compared with the list in several passes, each for a share of the keys. */
    private static final int KEYS_IN_MEMORY = 250_000;

    private final Path data;
    private final Path list;

    RelationSizes(Path data, Path list) {
        this.data = data;
        this.list = list;
    }

    /** Writes the tablespaces, then each directory with the names and sizes of its files. */
    void record() throws IOException {
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(list)))) {
            out.writeUTF(tablespaces());
            for (Path directory : directories()) {
                out.writeUTF(data.relativize(directory).toString());
                try (DirectoryStream<Path> files = relationFiles(directory)) {
                    for (Path file : files) {
                        out.writeUTF(String.valueOf(file.getFileName()));
                        out.writeLong(Files.size(file));
                    }
                }
                out.writeUTF(END_OF_LIST);
            }
            out.writeUTF(END_OF_LIST);
        }
        WalFiles.sync(list);
    }

    /** Receives the sizes of some files, by their paths relative to the data directory. */
    @FunctionalInterface
    public interface Visitor {
        void visit(Map<String, Long> sizes) throws IOException, SQLException, OperationFailed, InterruptedException;
    }

    /** Passes the recorded sizes in batches. */
    void visit(Visitor visitor) throws IOException, SQLException, OperationFailed, InterruptedException {
        Map<String, Long> batch = new HashMap<>();
        try (DataInputStream in = openList()) {
            String unusedTablespaces = in.readUTF();
            for (String directory = in.readUTF(); !directory.equals(END_OF_LIST); directory = in.readUTF()) {
                for (String name = in.readUTF(); !name.equals(END_OF_LIST); name = in.readUTF()) {
                    batch.put(directory + "/" + name, in.readLong());
                    if (batch.size() == BATCH_FILES) {
                        visitor.visit(batch);
                        batch = new HashMap<>();
                    }
                }
            }
        }
        visitor.visit(batch);
    }

    /** Truncates the files that have grown and removes those that are new, durably. Files that have shrunk are left for pg_rewind to extend. */
    void restore() throws IOException, OperationFailed {
        long passes = truncateListed() / KEYS_IN_MEMORY + 1;
        for (long pass = 0; pass < passes; pass++) {
            long share = pass;
            removeUnlisted(key -> Math.floorMod(hash(key), passes) == share);
        }
    }

    /** Returns the largest number of files that are listed for one directory. */
    private long truncateListed() throws IOException, OperationFailed {
        long most = 0;
        try (DataInputStream in = openList()) {
            // A new link may lead to files that are not this node's, so nothing is removed there.
            if (!in.readUTF().equals(tablespaces())) {
                throw new CloneRequired("cannot resume the rewind: it has added or removed a tablespace");
            }
            for (String name = in.readUTF(); !name.equals(END_OF_LIST); name = in.readUTF()) {
                most = Math.max(most, truncateListed(data.resolve(name), in));
            }
        }
        return most;
    }

    private static long truncateListed(Path directory, DataInputStream in) throws IOException {
        long count = 0;
        for (String name = in.readUTF(); !name.equals(END_OF_LIST); name = in.readUTF()) {
            long size = in.readLong();
            // Rejects a damaged name before it is used as a path.
            var _ = key(name);
            count++;
            Path file = directory.resolve(name);
            if (!Files.notExists(file) && Files.size(file) > size) {
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                    channel.truncate(size).force(true);
                }
            }
        }
        return count;
    }

    /** Removes the unlisted files among those whose keys belong to this pass. */
    private void removeUnlisted(LongPredicate isInPass) throws IOException {
        try (DataInputStream in = openList()) {
            String unusedTablespaces = in.readUTF();
            Set<Path> unlisted = new HashSet<>(directories());
            for (String name = in.readUTF(); !name.equals(END_OF_LIST); name = in.readUTF()) {
                Path directory = data.resolve(name);
                long[] listed = sortedKeys(in, isInPass);
                if (unlisted.remove(directory)) {
                    remove(directory, isInPass.and(key -> Arrays.binarySearch(listed, key) < 0));
                }
            }
            for (Path directory : unlisted) {
                remove(directory, isInPass);
            }
        }
    }

    private DataInputStream openList() throws IOException {
        return new DataInputStream(new BufferedInputStream(Files.newInputStream(list)));
    }

    private static long[] sortedKeys(DataInputStream in, LongPredicate isInPass) throws IOException {
        LongStream.Builder keys = LongStream.builder();
        for (String name = in.readUTF(); !name.equals(END_OF_LIST); name = in.readUTF()) {
            long unusedSize = in.readLong();
            long key = key(name);
            if (isInPass.test(key)) {
                keys.add(key);
            }
        }
        long[] sorted = keys.build().toArray();
        Arrays.sort(sorted);
        return sorted;
    }

    private static void remove(Path directory, LongPredicate isNew) throws IOException {
        try (DirectoryStream<Path> files = relationFiles(directory)) {
            for (Path file : files) {
                if (isNew.test(key(String.valueOf(file.getFileName())))) {
                    Files.delete(file);
                }
            }
        }
        DurableFiles.syncDirectory(directory);
    }

    /** Spreads the keys evenly over the passes, even if the file numbers increase in regular steps. */
    private static long hash(long key) {
        return new SplittableRandom(key).nextLong();
    }

    /** Packs the file node and the segment number into one value. */
    private static long key(String name) throws IOException {
        Matcher parts = MAIN_FORK.matcher(name);
        if (!parts.matches()) {
            throw new IOException("invalid relation file name \"" + name + "\" in the list of file sizes");
        }
        return (Long.parseLong(parts.group(1)) << Integer.SIZE)
                | (parts.group(2) == null ? 0 : Long.parseLong(parts.group(2)));
    }

    @SuppressWarnings("StreamResourceLeak") // every caller closes the stream
    private static DirectoryStream<Path> relationFiles(Path directory) throws IOException {
        return Files.newDirectoryStream(
                directory,
                file -> MAIN_FORK.matcher(String.valueOf(file.getFileName())).matches() && !Files.isDirectory(file));
    }

    private String tablespaces() throws IOException {
        return DatabaseDirectories.tablespacesOf(data).stream()
                .map(link -> String.valueOf(link.getFileName()))
                .sorted()
                .toList()
                .toString();
    }

    /** Returns {@code global} and the directory of each database in each tablespace. */
    private List<Path> directories() throws IOException {
        List<Path> all = new ArrayList<>(List.of(data.resolve("global")));
        all.addAll(DatabaseDirectories.in(data));
        return all;
    }
}
