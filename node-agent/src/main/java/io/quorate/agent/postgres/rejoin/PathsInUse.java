package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.PendingRestore;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.StreamSupport;

/** The paths on this node that the deletion of one data directory must not affect, each with its user. */
final class PathsInUse {
    /** Reaches {@code pg_wal}, the links in {@code pg_tblspc}, and the directory of each database. */
    private static final int LINK_DEPTH = 2;

    /** The directories whose contents belong to other data. */
    private final Map<Path, String> owned = new LinkedHashMap<>();
    /** The paths that must continue to exist. Their contents may belong to the deleted data, as in a tablespace location. */
    private final Map<Path, String> needed = new LinkedHashMap<>();

    PathsInUse(ServerContext context, Path deleted) throws IOException {
        // A clone or a restore can rename a data directory between its listing and the reading of its links. The
        // second pass finds it under its new name.
        for (int pass = 0; pass < 2; pass++) {
            for (Path data : new RetainedDirectories(context.files()).othersThan(deleted)) {
                addData(data, data.toString());
            }
        }
        // An operator can restore from a retained directory, which then may be the only copy of the cluster's data.
        Optional<PendingRestore> restore = PendingRestore.read(context.files());
        if (restore.isPresent()) {
            addData(restore.get().directory(), "an unfinished restore");
        }
        ServerConfig settings = context.settings();
        for (Path path : List.of(
                settings.state(),
                context.files().discarded().resolve(ServerFiles.WAL),
                settings.reserved().directory(),
                settings.secrets(),
                settings.userConfig(),
                settings.userHba())) {
            addNeeded(path.toAbsolutePath(), "the agent");
        }
    }

    private void addData(Path data, String user) throws IOException {
        if (!DataDirectoryProbe.exists(data)) {
            return;
        }
        owned.putIfAbsent(data.toRealPath(), user);
        addNeeded(data, user);
        for (Path directory : LinkedDirectories.of(data)) {
            owned.putIfAbsent(directory.toRealPath(), user);
            addNeeded(directory, user);
        }
        Files.walkFileTree(data.toRealPath(), Set.of(), LINK_DEPTH, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                if (attributes.isSymbolicLink()) {
                    addNeeded(file, user);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                if (failure instanceof NoSuchFileException || file.endsWith("lost+found")) {
                    return FileVisitResult.CONTINUE;
                }
                throw failure;
            }
        });
    }

    /** Adds the path, and every symbolic link on the way to it. */
    private void addNeeded(Path path, String user) throws IOException {
        if (!Files.exists(path)) {
            return;
        }
        needed.putIfAbsent(path.toRealPath(), user);
        for (Path step = path; step != null; step = step.getParent()) {
            if (Files.isSymbolicLink(step) && needed.putIfAbsent(locationOf(step), user) == null) {
                addNeeded(step.resolveSibling(Files.readSymbolicLink(step)), user);
            }
        }
    }

    /** Returns the real path of the directory entry itself, even if it is a symbolic link. */
    static Path locationOf(Path path) throws IOException {
        return path.resolveSibling(".").toRealPath().resolve(String.valueOf(path.getFileName()));
    }

    /** Returns who needs the real path or something below it. */
    Optional<String> userBelow(Path real) {
        return needed.entrySet().stream()
                .filter(each -> each.getKey().startsWith(real))
                .map(Map.Entry::getValue)
                .findFirst();
    }

    /**
     * Returns who owns the real path or a directory above it. A directory that a clone has created inside another one
     * is not part of that one.
     */
    Optional<String> ownerOf(Path real) {
        return owned.entrySet().stream()
                .filter(each -> real.startsWith(each.getKey()))
                .filter(each -> StreamSupport.stream(
                                each.getKey().relativize(real).spliterator(), false)
                        .noneMatch(CloneLayout::isNameOfClone))
                .map(Map.Entry::getValue)
                .findFirst();
    }
}
