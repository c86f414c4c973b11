package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.datadir.NotBegun;
import io.quorate.agent.postgres.datadir.ServerFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where a clone puts what does not lie in the data directory itself. WAL that was on a volume of its own stays there, and so do tablespaces;
 * each gets a new directory beside what stands there, so that the data which the clone replaces stays whole, with its own.
 *
 * @param wal empty where {@code pg_wal} is a plain directory
 * @param tablespaces by the place that each has on the primary
 */
public record CloneLayout(Optional<Path> wal, Map<String, Path> tablespaces) {
    private static final String CLONED = ".cloned-";
    private static final Pattern NAME = Pattern.compile("(.+)\\.cloned-[0-9]{8}T[0-9]{6}\\.[0-9]{3}Z");

    /**
     * @param places of the primary's tablespaces
     * @throws NotBegun when one of them has no place here
     */
    public static CloneLayout of(ServerFiles files, String node, Collection<String> places) throws IOException, NotBegun {
        String suffix = CLONED + DirectoryPlaces.timeOfDay();
        Optional<Path> link = walLink(files);
        Optional<Path> wal = link.isPresent() ? Optional.of(besideWal(link.get(), suffix)) : Optional.empty();
        Map<String, Path> tablespaces = new TreeMap<>();
        for (String place : places) {
            tablespaces.put(place, usable(original(Path.of(place))).resolve(node + suffix));
        }
        return new CloneLayout(wal, tablespaces);
    }

    /** Also where a clone was interrupted between the old data directory and the new one. */
    private static Optional<Path> walLink(ServerFiles files) throws IOException {
        for (Path data : List.of(files.data(), files.cloning())) {
            Path wal = data.resolve(ServerFiles.WAL);
            if (Files.isSymbolicLink(wal)) {
                return Optional.of(data.resolve(Files.readSymbolicLink(wal)).normalize());
            }
        }
        return Optional.empty();
    }

    /** In the directory itself when that is the root of its volume, or nothing can be made beside it. */
    private static Path besideWal(Path target, String suffix) throws IOException, NotBegun {
        if (!Files.isDirectory(target)) {
            throw new NotBegun(
                    "pg_wal is a link to " + target
                            + ", which is no directory: mount its volume, or remove the link if the WAL is to lie in the data directory");
        }
        Path parent = target.getParent();
        boolean hasRoomBeside = parent != null
                && Files.isWritable(parent)
                && Files.getAttribute(parent, "unix:dev").equals(Files.getAttribute(target, "unix:dev"));
        Matcher cloned = NAME.matcher(String.valueOf(target.getFileName()));
        String name = (cloned.matches() ? cloned.group(1) : target.getFileName()) + suffix;
        return hasRoomBeside ? target.resolveSibling(name) : target.resolve(name);
    }

    /** The place without what an earlier clone has added to it: also on a primary that was a clone once. */
    private static Path original(Path place) {
        Path parent = place.getParent();
        boolean isOfClone = NAME.matcher(String.valueOf(place.getFileName())).matches();
        return isOfClone && parent != null ? parent : place;
    }

    private static Path usable(Path place) throws NotBegun {
        Path parent = place.getParent();
        boolean canBeMade = Files.notExists(place) && parent != null && Files.isWritable(parent);
        boolean isThere = Files.isDirectory(place) && Files.isWritable(place);
        if (!canBeMade && !isThere) {
            throw new NotBegun("the primary has a tablespace in " + place
                    + ", which is no directory here that PostgreSQL's user may write to: mount it, or make it");
        }
        return place;
    }

    /** A name that only a clone gives. */
    public static boolean isNameOfClone(Path directory) {
        return NAME.matcher(String.valueOf(directory.getFileName())).matches();
    }

    List<Path> directories() {
        List<Path> all = new ArrayList<>(tablespaces.values());
        wal.ifPresent(all::add);
        return all;
    }

    /** Those of pg_basebackup. */
    List<String> arguments() {
        List<String> arguments = new ArrayList<>();
        wal.ifPresent(directory -> arguments.add("--waldir=" + directory));
        tablespaces.forEach((place, directory) ->
                arguments.add("--tablespace-mapping=" + escaped(place) + "=" + escaped(directory.toString())));
        return arguments;
    }

    private static String escaped(String path) {
        return path.replace("=", "\\=");
    }

    /** With the right owner: pg_basebackup runs as PostgreSQL's user, who may not write beside them. */
    public void make(DurableFiles writer) throws IOException {
        for (Path directory : directories()) {
            writer.makeDirectory(directory);
        }
    }
}
