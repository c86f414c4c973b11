package io.quorate.agent.os;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Lists the directories of a PostgreSQL server that can be on different volumes. */
public final class DataVolumes {
    private DataVolumes() {}

    /**
     * Returns the directories keyed by purpose: {@code data}, {@code wal}, and {@code tablespace_OID} for each
     * tablespace.
     */
    public static Map<String, Path> of(Path data) throws IOException {
        Map<String, Path> directories = new LinkedHashMap<>();
        directories.put("data", data);
        directories.put("wal", data.resolve("pg_wal"));
        try (Stream<Path> entries = Files.list(data.resolve("pg_tblspc"))) {
            for (Path link : entries.filter(Files::isSymbolicLink).sorted().toList()) {
                directories.put("tablespace_" + link.getFileName(), link.resolveSibling(Files.readSymbolicLink(link)));
            }
        } catch (NoSuchFileException notClonedOrDropped) {
            return directories;
        } catch (UncheckedIOException e) {
            throw new IOException("could not list the tablespaces of " + data, e);
        }
        return directories;
    }
}
