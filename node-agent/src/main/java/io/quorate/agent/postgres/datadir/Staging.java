package io.quorate.agent.postgres.datadir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Names the two sibling directories of the data directory that are used while its contents are replaced. Their names
 * appear in the messages of other programs. Earlier agent versions also used the names of {@link #UPGRADE} for a
 * restore, so each start examines both pairs.
 */
public enum Staging {
    UPGRADE("upgrade"),
    /**
     * The directories for a restore, and for a rollback to retained data. The agent deletes and renames them, so they
     * have names that an operator would not choose.
     */
    RESTORE("restore");

    private final String operation;

    Staging(String operation) {
        this.operation = operation;
    }

    /** Returns the name of the operation for log messages. */
    public String operation() {
        return operation;
    }

    /** Returns the directory in which the new data is prepared. */
    public Path incoming(ServerFiles files) {
        return this == UPGRADE ? files.upgrading() : files.sibling(".quorate-incoming");
    }

    /**
     * Returns the directory that holds the current data until the Raft log has decided which data belongs to the
     * cluster.
     */
    public Path outgoing(ServerFiles files) {
        return this == UPGRADE ? files.beforeUpgrade() : files.sibling(".quorate-outgoing");
    }

    /** Returns the directory that holds the current data while it is being replaced, or empty if there is none. */
    public static Optional<Path> displaced(ServerFiles files) {
        return Stream.of(values())
                .map(staging -> staging.outgoing(files))
                .filter(Files::exists)
                .findFirst();
    }
}
