package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.Volume;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.OperationNotStarted;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The locations of a clone's WAL and tablespaces outside the data directory. WAL that was on its own volume stays on
 * that volume, and so do tablespaces. Each gets a new directory next to the existing one, so that the data being
 * replaced stays complete, including its own WAL and tablespaces.
 *
 * @param wal the new WAL directory; empty if {@code pg_wal} is a plain directory
 * @param tablespaces the new tablespace directories, by their path on the primary
 */
public record CloneLayout(Optional<Path> wal, Map<String, Path> tablespaces) {
    private static final String CLONED = ".cloned-";
    private static final Pattern NAME = Pattern.compile("(.+)\\.cloned-[0-9]{8}T[0-9]{6}\\.[0-9]{3}Z");

    /** Chooses the locations for new data of this server, and fails if one of their volumes is not mounted. */
    public static CloneLayout of(ServerContext context, Collection<String> paths)
            throws IOException, OperationNotStarted {
        Optional<Path> walDirectory = context.settings().initdb().walDirectory();
        List<Path> locations = new ArrayList<>(walDirectory.stream().toList());
        paths.forEach(path -> locations.add(original(Path.of(path))));
        context.volumes().requireMounted(locations);
        return of(
                context.files(),
                context.settings().node().name(),
                walDirectory,
                paths,
                context.volumes().mayRecreateWal());
    }

    /**
     * Chooses the locations for a clone.
     *
     * @param paths the paths of the primary's tablespaces
     * @throws OperationNotStarted if one of the paths is not usable on this node
     */
    public static CloneLayout of(ServerFiles files, ServerConfig settings, Collection<String> paths)
            throws IOException, OperationNotStarted {
        return of(files, settings.node().name(), settings.initdb().walDirectory(), paths);
    }

    static CloneLayout of(ServerFiles files, String node, Optional<Path> walDirectory, Collection<String> paths)
            throws IOException, OperationNotStarted {
        return of(files, node, walDirectory, paths, false);
    }

    private static CloneLayout of(
            ServerFiles files,
            String node,
            Optional<Path> walDirectory,
            Collection<String> paths,
            boolean mayRecreateWal)
            throws IOException, OperationNotStarted {
        String suffix = CLONED + DataDirectorySwap.timestamp();
        Optional<Path> link = walLink(files);
        Optional<Path> wal = Optional.empty();
        // A link into the configured directory is followed, because a broken one shows that the volume is not mounted.
        if (link.isPresent() && walDirectory.map(link.get()::startsWith).orElse(true)) {
            wal = Optional.of(newWalDirectory(link.get(), suffix, mayRecreateWal));
        } else if (walDirectory.isPresent()) {
            wal = Optional.of(requireWalDirectory(walDirectory.get()).resolve(node + suffix));
        }
        Map<String, Path> tablespaces = new TreeMap<>();
        for (String location : paths) {
            tablespaces.put(location, usable(original(Path.of(location))).resolve(node + suffix));
        }
        return new CloneLayout(wal, tablespaces);
    }

    /**
     * Returns the target of the pg_wal link, if there is one. This also works if a clone was interrupted between moving
     * the old data directory and installing the new one.
     */
    private static Optional<Path> walLink(ServerFiles files) throws IOException {
        for (Path data : List.of(files.data(), files.rebuilding(), files.cloning(), files.discarded())) {
            Path wal = data.resolve(ServerFiles.WAL);
            if (Files.isSymbolicLink(wal)) {
                return Optional.of(data.resolve(Files.readSymbolicLink(wal)).normalize());
            }
        }
        return Optional.empty();
    }

    /**
     * Returns a new WAL directory next to the existing one. It is placed inside the existing one if that is the root of
     * its volume, or if the parent is not writable.
     */
    private static Path newWalDirectory(Path target, String suffix, boolean mayRecreate)
            throws IOException, OperationNotStarted {
        Matcher cloned = NAME.matcher(String.valueOf(target.getFileName()));
        String name = (cloned.matches() ? cloned.group(1) : target.getFileName()) + suffix;
        if (mayRecreate && !Files.isDirectory(target)) {
            Path existing = Volume.existing(target);
            if (!Files.isWritable(existing)) {
                throw new OperationNotStarted("could not create the WAL directory in " + existing
                        + ": make the PostgreSQL user its owner (chown)");
            }
            return target.resolveSibling(name);
        }
        if (!Files.isDirectory(target)) {
            throw new OperationNotStarted(
                    "pg_wal is a symbolic link to " + target
                            + ", which is not a directory; mount its volume, or remove the link to keep the WAL in the data directory or in postgres.wal_directory");
        }
        Path parent = target.getParent();
        boolean canUseSibling = parent != null
                && Files.isWritable(parent)
                && Files.getAttribute(parent, "unix:dev").equals(Files.getAttribute(target, "unix:dev"));
        return canUseSibling ? target.resolveSibling(name) : target.resolve(name);
    }

    /**
     * Returns the path without the subdirectory that an earlier clone has added, because the primary may itself have
     * been a clone.
     */
    public static Path original(Path location) {
        Path parent = location.getParent();
        boolean isOfClone = NAME.matcher(String.valueOf(location.getFileName())).matches();
        return isOfClone && parent != null ? parent : location;
    }

    /** Never creates the directory, because the WAL would then be written below the mount point of a missing volume. */
    private static Path requireWalDirectory(Path directory) throws OperationNotStarted {
        if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
            throw new OperationNotStarted("postgres.wal_directory is " + directory
                    + ", which is not a directory that the PostgreSQL user can write to; mount its volume");
        }
        return directory;
    }

    private static Path usable(Path location) throws OperationNotStarted {
        Path parent = location.getParent();
        boolean canBeMade = Files.notExists(location) && parent != null && Files.isWritable(parent);
        boolean isWritableDirectory = Files.isDirectory(location) && Files.isWritable(location);
        if (!canBeMade && !isWritableDirectory) {
            throw new OperationNotStarted(
                    "the primary has a tablespace in " + location
                            + ", which on this node is not a directory that the PostgreSQL user can write to; mount or create it");
        }
        return location;
    }

    /** Returns the locations of a server's tablespaces outside its data directory, by OID. */
    public static Map<String, String> tablespacesOf(ServerSession session) throws SQLException {
        return session
                .rows(
                        "SELECT oid::text, location FROM pg_tablespace, pg_tablespace_location(oid) AS location WHERE location LIKE '/%'")
                .stream()
                .collect(Collectors.toMap(
                        row -> row.get(0).orElseThrow(), row -> row.get(1).orElseThrow()));
    }

    /** Returns a layout that keeps the WAL and tablespace directories to which the existing data links. */
    CloneLayout reusing(Path data, Map<String, String> locationsByOid) throws IOException {
        Map<String, Path> reused = new TreeMap<>(tablespaces);
        for (Path link : LinkedDirectories.tablespaceLinks(data)) {
            String location = locationsByOid.get(String.valueOf(link.getFileName()));
            if (location != null && Files.isSymbolicLink(link)) {
                reused.put(location, LinkedDirectories.destination(link));
            }
        }
        Path link = data.resolve(ServerFiles.WAL);
        return new CloneLayout(
                Files.isSymbolicLink(link) ? Optional.of(LinkedDirectories.destination(link)) : Optional.empty(),
                reused);
    }

    /** Returns true if the directory has a name that only a clone assigns. */
    public static boolean isNameOfClone(Path directory) {
        return NAME.matcher(String.valueOf(directory.getFileName())).matches();
    }

    List<Path> directories() {
        List<Path> all = new ArrayList<>(tablespaces.values());
        wal.ifPresent(all::add);
        return all;
    }

    /** Returns the pg_basebackup or initdb arguments for this layout. */
    public List<String> arguments() {
        List<String> arguments = new ArrayList<>();
        wal.ifPresent(directory -> arguments.add("--waldir=" + directory));
        tablespaces.forEach((location, directory) ->
                arguments.add("--tablespace-mapping=" + escaped(location) + "=" + escaped(directory.toString())));
        return arguments;
    }

    private static String escaped(String path) {
        return path.replace("=", "\\=");
    }

    /**
     * Creates the directories with the correct owner. pg_basebackup runs as the PostgreSQL user, who may not be able to
     * write to their parents.
     */
    public void createDirectories(DurableFiles writer) throws IOException {
        for (Path directory : directories()) {
            writer.makeDirectory(directory);
        }
    }
}
