package io.quorate.agent.postgres.format;

import java.nio.file.Path;

/** Identifies the directory that holds the files of one database in one tablespace, by their OIDs. */
public record DatabaseDirectory(long tablespace, long database) {
    private static final long DEFAULT_TABLESPACE = 1663;

    /**
     * Returns the path in a data directory.
     *
     * @param versionDirectory see {@link ControlData#tablespaceDirectory}
     */
    public Path in(Path data, String versionDirectory) {
        Path parent = tablespace == DEFAULT_TABLESPACE
                ? data.resolve("base")
                : data.resolve("pg_tblspc").resolve(Long.toString(tablespace)).resolve(versionDirectory);
        return parent.resolve(Long.toString(database));
    }
}
