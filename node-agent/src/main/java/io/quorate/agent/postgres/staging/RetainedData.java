package io.quorate.agent.postgres.staging;

import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.ControlFile;
import io.quorate.agent.postgres.rejoin.LinkedDirectories;
import io.quorate.agent.postgres.rejoin.RetainedDirectories;
import io.quorate.agent.postgres.slots.SlotFiles;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** One retained data directory. It is verified before the cluster returns to it, because PostgreSQL starts without complaint when tables are missing. */
public final class RetainedData {
    private static final Pattern MAIN_FORK = Pattern.compile("[0-9]+(\\.[0-9]+)?");
    private static final String STOPPED = "stopped";

    private final ServerContext context;
    private final ServerFiles files;

    public RetainedData(ServerContext context, Path directory) {
        this.context = context;
        this.files = new ServerFiles(directory, context.files().state());
    }

    /** Returns the time of the last checkpoint, which the shutdown wrote. */
    public Instant stoppedAt() throws IOException {
        return ControlFile.checkpointTime(SmallFiles.readAllBytes(files.control()))
                .orElseThrow(() -> new IOException(files.control() + " is truncated"));
    }

    /** Records how many relation files each tablespace has, so that {@link #defects} notices deleted files. */
    void recordInventory() throws IOException {
        Optional<Path> inventory = inventory();
        if (inventory.isEmpty()) {
            return;
        }
        StringBuilder text = new StringBuilder(STOPPED + "=" + stoppedAt().getEpochSecond() + "\n");
        for (Path root : tablespaces()) {
            text.append(root.getFileName() + "=" + relationFiles(root) + "\n");
        }
        context.writer().write(inventory.get(), text.toString());
    }

    /** Returns a message for each part of the data that is missing or in use. */
    public List<String> defects() throws IOException {
        List<String> defects = new ArrayList<>();
        if (new DataDirectoryProcesses(files.data()).postmaster().isPresent()) {
            defects.add("a server is running in it");
        }
        if (!hasWal()) {
            defects.add("its WAL in " + LinkedDirectories.destination(files.wal()) + " is missing");
        }
        Properties recorded = recorded();
        for (Path root : tablespaces()) {
            String name = String.valueOf(root.getFileName());
            String location = "in " + LinkedDirectories.destination(root);
            long expected = Long.parseLong(recorded.getProperty(name, "0"));
            recorded.remove(name);
            if (contents(root).isEmpty()) {
                defects.add("its tablespace " + location + " is missing");
                continue;
            }
            long found = relationFiles(root);
            if (found < expected) {
                defects.add(
                        (expected - found) + " of its " + expected + " relation files " + location + " are missing");
            }
        }
        recorded.stringPropertyNames().forEach(oid -> defects.add("its link pg_tblspc/" + oid + " is missing"));
        new RetainedDirectories(context.files())
                .sharedWith(files.data())
                .ifPresent(other -> defects.add(other.owner() + " has used its directory " + other.path() + " too"));
        return defects;
    }

    /**
     * Returns the logical slots whose consumers may have continued with the current data. Such a consumer would request a
     * position beyond the end of this data's WAL, and silently miss the changes before it. An upgrade passes on every slot.
     * After a restore, only a placeholder shows that the consumer has been blocked, and only within the same epoch: a
     * later one may have lost a slot that was created again.
     */
    public List<String> outdatedSlots() throws IOException {
        boolean isOtherVersion = !DataDirectoryProbe.majorVersion(files.data())
                .equals(DataDirectoryProbe.majorVersion(context.files().data()));
        boolean isSameEpoch = context.cluster()
                .get()
                .flatMap(state ->
                        state.lastReplacement().filter(last -> last.epoch().equals(state.lastEpoch())))
                .isPresent();
        SlotFiles present = new SlotFiles(context.files().data(), context.writer());
        List<String> placeholders = new ArrayList<>(present.names());
        placeholders.removeAll(present.logicalSlots());
        return new SlotFiles(files.data(), context.writer())
                .logicalSlots().stream()
                        .filter(slot -> isOtherVersion || !isSameEpoch || !placeholders.contains(slot))
                        .toList();
    }

    private boolean hasWal() throws IOException {
        if (!Files.isDirectory(files.wal())) {
            return false;
        }
        try (Stream<Path> entries = Files.list(files.wal())) {
            return entries.anyMatch(entry -> String.valueOf(entry.getFileName()).matches("[0-9A-F]{24}"));
        }
    }

    /**
     * Returns the recorded inventory. It is empty for data that an earlier agent version retained, or that a server has
     * changed since.
     */
    private Properties recorded() throws IOException {
        Properties recorded = new Properties();
        Optional<Path> inventory = inventory().filter(Files::exists);
        if (inventory.isPresent()) {
            recorded.load(new StringReader(SmallFiles.readString(inventory.get())));
        }
        boolean isCurrent = String.valueOf(stoppedAt().getEpochSecond()).equals(recorded.remove(STOPPED));
        return isCurrent ? recorded : new Properties();
    }

    private Optional<Path> inventory() {
        return DataDirectoryProbe.systemIdentifier(files)
                .map(system -> files.state().resolve("retained-" + Long.toUnsignedString(system) + ".txt"));
    }

    /** Returns the two built-in tablespaces and the links to the others. */
    private List<Path> tablespaces() throws IOException {
        List<Path> all = new ArrayList<>(
                List.of(files.data().resolve("base"), files.data().resolve("global")));
        all.addAll(LinkedDirectories.tablespaceLinks(files.data()));
        return all;
    }

    private List<Path> contents(Path root) throws IOException {
        if (files.data().equals(root.getParent())) {
            return Files.isDirectory(root) ? List.of(root.toRealPath()) : List.of();
        }
        return LinkedDirectories.inTablespace(files.data(), root);
    }

    /**
     * Counts the relation files. Unlogged relations are skipped, because a server that is started to read the retained
     * data removes their files.
     */
    private long relationFiles(Path root) throws IOException {
        long count = 0;
        for (Path directory : contents(root)) {
            try (Stream<Path> tree = Files.walk(directory)) {
                count += tree.filter(RetainedData::isLoggedRelationFile).count();
            } catch (UncheckedIOException e) {
                throw e.getCause();
            }
        }
        return count;
    }

    private static boolean isLoggedRelationFile(Path file) {
        String name = String.valueOf(file.getFileName());
        return MAIN_FORK.matcher(name).matches()
                && Files.isRegularFile(file)
                && !Files.exists(file.resolveSibling(name.split("\\.", 2)[0] + "_init"));
    }
}
