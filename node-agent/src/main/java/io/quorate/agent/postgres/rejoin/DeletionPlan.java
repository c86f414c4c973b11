package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/** Determines which files the deletion of a directory removes, and what prevents it. This class changes nothing. */
public final class DeletionPlan {
    /** The names that PostgreSQL uses in {@code pg_wal}. A WAL directory may be the root of a volume with other files. */
    private static final Pattern IN_WAL = Pattern.compile(
            "[0-9A-F]{24}(\\..*)?|[0-9A-F]{8}\\.history(\\..*)?|archive_status|summaries|xlogtemp\\.[0-9]+|RECOVERY[A-Z]+");

    private final Path directory;
    private final List<Path> linked = new ArrayList<>();
    private final List<Path> external = new ArrayList<>();
    private final List<Path> emptied = new ArrayList<>();
    private final List<String> kept = new ArrayList<>();
    private final List<String> obstacles = new ArrayList<>();
    private final Map<Path, Long> freed = new HashMap<>();
    private long bytes;

    private DeletionPlan(Path directory) {
        this.directory = directory;
    }

    public static DeletionPlan of(ServerContext context, RetainedEntry entry) throws IOException {
        if (!entry.reason().isDataDirectory()) {
            return new DeletionPlan(entry.path()).measured();
        }
        DeletionPlan plan = ofData(context, entry.path());
        if (hasServer(entry.path())) {
            plan.obstacles.add(0, "a server is running in it: stop that server with pg_ctl");
        }
        return plan;
    }

    static boolean hasServer(Path data) {
        return !new DataDirectoryProcesses(data).all().isEmpty();
    }

    /** Returns the plan for a data directory, whether or not a server is running in it. */
    static DeletionPlan ofData(ServerContext context, Path data) throws IOException {
        DeletionPlan plan = new DeletionPlan(data);
        if (!DataDirectoryProbe.exists(data)) {
            return plan;
        }
        PathsInUse inUse = new PathsInUse(context, data);
        Path real = data.toRealPath();
        Path location = PathsInUse.locationOf(data);
        inUse.userBelow(real)
                .or(() -> inUse.userBelow(location))
                .or(() -> inUse.ownerOf(real))
                .ifPresent(user -> plan.obstacles.add(user + " uses files in it"));
        if (Files.isSymbolicLink(data)) {
            plan.linked.add(real);
        }
        plan.addWal(data.resolve(ServerFiles.WAL), inUse);
        for (Path link : LinkedDirectories.tablespaceLinks(data)) {
            plan.addTablespace(link, inUse);
        }
        return plan.measured();
    }

    private void addWal(Path link, PathsInUse inUse) throws IOException {
        if (!leadsOutside(link) || isKept(link.toRealPath(), inUse.ownerOf(link.toRealPath()))) {
            return;
        }
        Path real = link.toRealPath();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(real)) {
            for (Path entry : entries) {
                if (IN_WAL.matcher(String.valueOf(entry.getFileName())).matches()
                        && !isKept(entry, inUse.userBelow(entry))) {
                    external.add(entry);
                }
            }
        }
        linked.add(real);
        addEmptied(real, inUse);
    }

    private void addTablespace(Path link, PathsInUse inUse) throws IOException {
        if (!leadsOutside(link)) {
            return;
        }
        Path location = link.toRealPath();
        if (DataDirectoryProbe.majorVersion(directory).isEmpty() && !CloneLayout.isNameOfClone(location)) {
            kept.add(location + " (without PG_VERSION, it is unknown which files belong to this data)");
            return;
        }
        for (Path each : LinkedDirectories.inTablespace(directory, link)) {
            Path real = each.toRealPath();
            if (!isKept(real, inUse.userBelow(real).or(() -> inUse.ownerOf(real)))) {
                Path entry = PathsInUse.locationOf(each);
                external.add(entry);
                linked.add(entry);
            }
        }
        addEmptied(location, inUse);
    }

    /** Directories that the operator has created stay, because they may be mount points or be needed by the next clone. */
    private void addEmptied(Path real, PathsInUse inUse) {
        if (CloneLayout.isNameOfClone(real) && inUse.userBelow(real).isEmpty()) {
            emptied.add(real);
        }
    }

    private boolean leadsOutside(Path link) throws IOException {
        if (!Files.isSymbolicLink(link)) {
            return false;
        }
        if (!DataDirectoryProbe.exists(link)) {
            kept.add(LinkedDirectories.destination(link) + " (not found; its volume may not be mounted)");
            return false;
        }
        return !link.toRealPath().startsWith(directory.toRealPath());
    }

    private boolean isKept(Path real, Optional<String> user) {
        user.ifPresent(name -> kept.add(real + " (used by " + name + ")"));
        return user.isPresent();
    }

    private DeletionPlan measured() throws IOException {
        measure(directory.toRealPath());
        for (Path each : external) {
            measure(each);
        }
        return this;
    }

    /** Adds up the files, and refuses a mount point, through which a deletion would reach another volume. */
    private void measure(Path root) throws IOException {
        Path parent = Objects.requireNonNull(root.getParent());
        Object device = Files.getAttribute(parent, "unix:dev");
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path below, BasicFileAttributes attributes) throws IOException {
                if (device.equals(Files.getAttribute(below, "unix:dev"))) {
                    return FileVisitResult.CONTINUE;
                }
                obstacles.add(below + " is a mount point: unmount it");
                return FileVisitResult.SKIP_SUBTREE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                try {
                    Map<String, Object> unix = Files.readAttributes(file, "unix:nlink", LinkOption.NOFOLLOW_LINKS);
                    long size = attributes.isRegularFile() ? attributes.size() : 0;
                    bytes += size;
                    freed.merge(parent, Objects.equals(unix.get("nlink"), 1) ? size : 0, Long::sum);
                    return FileVisitResult.CONTINUE;
                } catch (NoSuchFileException removedMeanwhile) {
                    return FileVisitResult.CONTINUE;
                }
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) {
                if (!(failure instanceof NoSuchFileException)) {
                    obstacles.add("the agent cannot read " + file + ": correct its owner and permissions");
                }
                return FileVisitResult.CONTINUE;
            }
        });
    }

    /** Returns the other directories whose files are deleted too. */
    public List<Path> linked() {
        return List.copyOf(linked);
    }

    /** Returns the linked directories that are not deleted, each with the reason. */
    public List<String> kept() {
        return List.copyOf(kept);
    }

    public Optional<String> obstacle() {
        return obstacles.stream().findFirst();
    }

    public long bytes() {
        return bytes;
    }

    /** Returns the size of the files that have other hard links, as after {@code pg_upgrade --link}. */
    public long sharedBytes() {
        return bytes - freed.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Returns the bytes that the deletion frees below each directory. */
    Map<Path, Long> freed() {
        return Map.copyOf(freed);
    }

    /** Returns the files and directories outside the directory that are deleted. */
    List<Path> external() {
        return List.copyOf(external);
    }

    /** Returns the directories that are removed if they are empty afterwards. */
    List<Path> emptied() {
        return List.copyOf(emptied);
    }
}
