package io.quorate.agent.postgres.datadir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The two directories beside the data directory that are in use while its contents are replaced. Their names appear in the messages of other
 * programs. Earlier agents used the names of {@link #UPGRADE} for a restore too, so each start examines both pairs.
 */
public enum Staging {
    UPGRADE("upgrade"),
    /** Also for the return to retained data. The agent deletes and renames these directories, so their names are none that a person would choose. */
    RESTORE("restore");

    private final String operation;

    Staging(String operation) {
        this.operation = operation;
    }

    /** Returns the name of the operation in the log. */
    public String operation() {
        return operation;
    }

    /** Returns the directory in which the new data are prepared. */
    public Path incoming(ServerFiles files) {
        return this == UPGRADE ? files.upgrading() : files.beside(".quorate-incoming");
    }

    /** Returns the directory that holds the present data until the Raft log has decided which data are the cluster's. */
    public Path outgoing(ServerFiles files) {
        return this == UPGRADE ? files.beforeUpgrade() : files.beside(".quorate-outgoing");
    }

    /** Returns the directory that holds the present data while they are being replaced. */
    public static Optional<Path> displaced(ServerFiles files) {
        return Stream.of(values())
                .map(staging -> staging.outgoing(files))
                .filter(Files::exists)
                .findFirst();
    }
}
