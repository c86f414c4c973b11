package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the directories that belong to a data directory through symbolic links: the WAL directory and the tablespaces.
 */
public final class LinkedDirectories {
    private static final String TABLESPACES = "pg_tblspc";

    private LinkedDirectories() {}

    /** Returns the targets of the data directory's links, omitting broken links. */
    public static List<Path> targets(Path data) throws IOException {
        List<Path> targets = new ArrayList<>();
        addTarget(data.resolve(ServerFiles.WAL), targets);
        for (Path link : entries(data.resolve(TABLESPACES), "*")) {
            addTarget(link, targets);
        }
        return targets;
    }

    static boolean hasTablespaces(Path data) throws IOException {
        return !entries(data.resolve(TABLESPACES), "*").isEmpty();
    }

    /**
     * Returns the external directories that this data directory owns. A tablespace location may also contain
     * directories of other data directories, which are excluded.
     */
    public static List<Path> of(Path data) throws IOException {
        List<Path> all = new ArrayList<>();
        addTarget(data.resolve(ServerFiles.WAL), all);
        for (Path link : tablespaceLinks(data)) {
            if (Files.isSymbolicLink(link)) {
                all.addAll(inTablespace(data, link));
            }
        }
        return all;
    }

    public static List<Path> tablespaceLinks(Path data) throws IOException {
        return entries(data.resolve(TABLESPACES), "*");
    }

    /**
     * Returns the directory that this data has in the location of a tablespace, if it exists. Each major version has
     * its own directory there (PostgreSQL manual, section 70.1). Data of an unknown version is assumed to own all of
     * them.
     */
    public static List<Path> inTablespace(Path data, Path link) throws IOException {
        String version = DataDirectoryProbe.majorVersion(data)
                .map(number -> number + "_")
                .orElse("");
        return entries(destination(link), "PG_" + version + "*");
    }

    /** Returns the target of a symbolic link, or the path itself if it is not a link. */
    public static Path destination(Path path) throws IOException {
        return Files.isSymbolicLink(path) ? target(path) : path;
    }

    /**
     * Returns the entries in the tablespace locations that belong to other data, such as data that an upgrade has
     * retained.
     *
     * @param majorVersion the major version of this data
     */
    static List<Path> foreignEntries(Path data, int majorVersion) throws IOException {
        List<Path> all = new ArrayList<>();
        for (Path link : entries(data.resolve(TABLESPACES), "*")) {
            if (Files.isSymbolicLink(link)) {
                all.addAll(entries(target(link), "*"));
            }
        }
        all.removeIf(path -> String.valueOf(path.getFileName()).matches("PG_" + majorVersion + "_.*|lost\\+found"));
        return all;
    }

    private static void addTarget(Path link, List<Path> targets) throws IOException {
        if (Files.isSymbolicLink(link) && Files.isDirectory(link)) {
            targets.add(target(link));
        }
    }

    private static Path target(Path link) throws IOException {
        return link.resolveSibling(Files.readSymbolicLink(link)).normalize();
    }

    private static List<Path> entries(Path directory, String names) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, names)) {
            entries.forEach(found::add);
        } catch (NoSuchFileException none) {
            return List.of();
        }
        found.sort(Path::compareTo);
        return List.copyOf(found);
    }
}
