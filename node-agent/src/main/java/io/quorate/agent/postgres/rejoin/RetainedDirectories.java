package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.Staging;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Lists the data directories of this node that must stay intact, and the tablespace and WAL directories that they own.
 * These are the current data directory and those that a restore, an upgrade or a clone has retained. Every operation
 * that deletes or writes outside a data directory consults this class first. No other class knows their names.
 */
public final class RetainedDirectories {
    private static final String MOVED = ".moved-";
    private static final String DELETING = ".quorate-deleting-";
    private static final String VERSION_INFIX = "-postgresql-";
    private static final String BY_RESTORE = "-before-restore";

    private final ServerFiles files;

    public RetainedDirectories(ServerFiles files) {
        this.files = files;
    }

    /**
     * A directory that a data directory refers to through a symbolic link.
     *
     * @param path the real path, without symbolic links
     */
    public record Owned(Path owner, Path path) {}

    /** Returns whether a replay of {@code CREATE TABLESPACE} could write into a tablespace of other data, because the record names its location. */
    public boolean haveTablespaces() throws IOException {
        for (Path data : includingCopies()) {
            if (LinkedDirectories.hasTablespaces(data)) {
                return true;
            }
        }
        return false;
    }

    /** Deletes a directory of abandoned data, unless it is or contains a directory that other data owns. */
    public void removeUnlessOwned(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            return;
        }
        Path real = directory.toRealPath();
        if (ownedBy(includingCopies()).stream().noneMatch(owned -> owned.path().startsWith(real))) {
            RetainedRejoinData.remove(directory);
        }
    }

    /** Returns the directories that the other data directories own. */
    public List<Owned> ownedByOthersThan(Path data) throws IOException {
        return ownedBy(all().stream().filter(other -> !other.equals(data)).toList());
    }

    /** Returns a directory that both this data directory and another one use. */
    public Optional<Owned> sharedWith(Path data) throws IOException {
        List<Path> own = ownedBy(List.of(data)).stream().map(Owned::path).toList();
        return ownedByOthersThan(data).stream()
                .filter(other -> own.contains(other.path()))
                .findFirst();
    }

    /**
     * Returns a directory of retained data that is inside the target of one of the current data's links. pg_rewind
     * would delete it.
     */
    public Optional<Owned> belowLinksOfPresent() throws IOException {
        List<Owned> others = ownedByOthersThan(files.data());
        for (Path target : LinkedDirectories.targets(files.data())) {
            Path real = target.toRealPath();
            Optional<Owned> below = others.stream()
                    .filter(other -> other.path().startsWith(real))
                    .findFirst();
            if (below.isPresent()) {
                return below;
            }
        }
        return Optional.empty();
    }

    /** Returns the name under which a clone retains the data that it replaces. */
    Path nameAfterClone() {
        return files.sibling(MOVED + DataDirectorySwap.timestamp());
    }

    /** Returns the name under which an upgrade, a restore or a rollback retains the given data. */
    public Path nameAfterReplacement(Path data, boolean isRestore) {
        String version = DataDirectoryProbe.majorVersion(data)
                .map(number -> VERSION_INFIX + number)
                .orElse("");
        return files.sibling(MOVED + DataDirectorySwap.timestamp() + (isRestore ? BY_RESTORE : "") + version);
    }

    /** Returns true if a restore has retained the directory. Earlier agent versions did not record that. */
    public static boolean isRetainedByRestore(Path retained) {
        return String.valueOf(retained.getFileName()).contains(BY_RESTORE + VERSION_INFIX);
    }

    /** Returns the retained data directories, oldest first. */
    public List<Path> moved() throws IOException {
        return siblings(sibling -> suffix(sibling).startsWith(MOVED) && Files.isDirectory(sibling));
    }

    /** Returns the directories whose deletion has begun. No other method counts them as retained data. */
    List<Path> beingDeleted() throws IOException {
        return siblings(sibling -> suffix(sibling).startsWith(DELETING));
    }

    Path nameWhileDeleted(Path retained) {
        return files.sibling(DELETING + suffix(retained).substring(MOVED.length()));
    }

    /** Returns the name that an operator uses for a retained directory, also once its deletion has begun. */
    String nameOf(Path retained) {
        return files.data().getFileName() + suffix(retained).replace(DELETING, MOVED);
    }

    RetainedEntry.Reason reasonOf(Path retained) {
        if (isRetainedByRestore(retained)) {
            return RetainedEntry.Reason.RESTORE;
        }
        if (Files.exists(retained.resolve("global/pg_control.old"))) {
            return RetainedEntry.Reason.UPGRADE;
        }
        return isReplaced(retained) ? RetainedEntry.Reason.REPLACEMENT : RetainedEntry.Reason.CLONE;
    }

    /** Returns every other data directory that a deletion must leave intact, including those that are being built. */
    List<Path> othersThan(Path data) throws IOException {
        return Stream.of(includingCopies(), working(), List.of(files.rebuilding()))
                .flatMap(List::stream)
                .filter(other -> !other.equals(data) && !suffix(other).startsWith(DELETING))
                .distinct()
                .toList();
    }

    /** Returns the newest retained data directory of a database system. */
    public Optional<Path> copyOf(long system) throws IOException {
        return newestOf(system, moved());
    }

    /**
     * Returns the data of a database system to which the cluster can return. Data that a clone has retained is
     * excluded, because it may lack the last writes.
     */
    public Optional<Path> replaced(long system) throws IOException {
        return newestOf(system, moved().stream().filter(this::isReplaced).toList());
    }

    private Optional<Path> newestOf(long system, List<Path> directories) {
        return directories.stream()
                .filter(copy -> DataDirectoryProbe.systemIdentifier(new ServerFiles(copy, files.state()))
                        .equals(Optional.of(system)))
                .reduce((earlier, later) -> later);
    }

    private boolean isReplaced(Path retained) {
        return suffix(retained).contains(VERSION_INFIX);
    }

    /** Returns the part of the name that follows the data directory's name, or an empty text for an unrelated name. */
    private String suffix(Path sibling) {
        String data = String.valueOf(files.data().getFileName());
        String name = String.valueOf(sibling.getFileName());
        return name.startsWith(data) ? name.substring(data.length()) : "";
    }

    private List<Path> all() throws IOException {
        List<Path> all = new ArrayList<>(List.of(files.data()));
        Stream.of(Staging.values()).forEach(staging -> all.add(staging.outgoing(files)));
        all.addAll(moved());
        return all;
    }

    /**
     * Returns all data directories, including those that an operator has renamed, such as {@code data.old}. The agent's
     * working directories are excluded, because they are disposable.
     */
    private List<Path> includingCopies() throws IOException {
        List<Path> known = all();
        List<Path> working = working();
        String name = String.valueOf(files.data().getFileName());
        List<Path> copies =
                siblings(sibling -> String.valueOf(sibling.getFileName()).startsWith(name)
                        && !known.contains(sibling)
                        && !working.contains(sibling)
                        && Files.isReadable(sibling.resolve("PG_VERSION")));
        return Stream.concat(known.stream(), copies.stream()).toList();
    }

    /** Returns true if the directory is, or is inside, one that the agent deletes or renames by itself. */
    public boolean isTemporary(Path directory) throws IOException {
        if (!DataDirectoryProbe.exists(directory)) {
            return false;
        }
        List<Path> temporary = new ArrayList<>(working());
        temporary.add(files.rebuilding());
        temporary.addAll(beingDeleted());
        Stream.of(Staging.values()).forEach(staging -> temporary.add(staging.outgoing(files)));
        Stream.of(".proving.tablespaces", ".reading-wal", ".rewind", ".standby-image")
                .forEach(suffix -> temporary.add(files.sibling(suffix)));
        for (Path each : temporary) {
            if (DataDirectoryProbe.exists(each) && directory.toRealPath().startsWith(each.toRealPath())) {
                return true;
            }
        }
        return false;
    }

    private List<Path> working() {
        List<Path> working =
                new ArrayList<>(List.of(files.cloning(), files.sibling(".proving"), files.sibling(".restoring")));
        Stream.of(Staging.values()).forEach(staging -> working.add(staging.incoming(files)));
        return working;
    }

    private List<Path> siblings(Predicate<Path> wanted) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> entries =
                Files.newDirectoryStream(Objects.requireNonNull(files.data().getParent()))) {
            for (Path entry : entries) {
                if (wanted.test(entry)) {
                    found.add(entry);
                }
            }
        } catch (NoSuchFileException none) {
            return List.of();
        }
        found.sort(Path::compareTo);
        return List.copyOf(found);
    }

    private static List<Owned> ownedBy(List<Path> owners) throws IOException {
        List<Owned> owned = new ArrayList<>();
        for (Path owner : owners) {
            for (Path directory : LinkedDirectories.of(owner)) {
                owned.add(new Owned(owner, directory.toRealPath()));
            }
        }
        return owned;
    }
}
