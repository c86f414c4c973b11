package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.datadir.DataDirectoryLook;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** What belongs to a data directory and lies elsewhere, behind its links: the WAL, and tablespaces. */
public final class LinkedDirectories {
    private static final String TABLESPACES = "pg_tblspc";

    private LinkedDirectories() {}

    /** Where its links lead, as far as they do. */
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

    /** Only its own: a tablespace's place may hold those of other data directories, too. */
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
     * Returns the directory that these data have in the location of a tablespace, if it exists. Each major version has its own there (manual,
     * section 70.1). Data of an unknown version are taken to own all of them.
     */
    public static List<Path> inTablespace(Path data, Path link) throws IOException {
        String version =
                DataDirectoryLook.majorVersion(data).map(number -> number + "_").orElse("");
        return entries(destination(link), "PG_" + version + "*");
    }

    /** Returns the target of a link, or the path itself if it is no link. */
    public static Path destination(Path path) throws IOException {
        return Files.isSymbolicLink(path) ? target(path) : path;
    }

    /**
     * What lies in the places of its tablespaces and belongs to other data, such as those that an upgrade has kept.
     *
     * @param release major release of these data
     */
    static List<Path> ofOthers(Path data, int release) throws IOException {
        List<Path> all = new ArrayList<>();
        for (Path link : entries(data.resolve(TABLESPACES), "*")) {
            if (Files.isSymbolicLink(link)) {
                all.addAll(entries(target(link), "*"));
            }
        }
        all.removeIf(path -> String.valueOf(path.getFileName()).matches("PG_" + release + "_.*|lost\\+found"));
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
        return found;
    }
}
