package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;

/** A server or a backup from which a standby's data can be copied. */
public interface CloneSource {
    /** Returns the name for messages, such as {@code n2}. It may be shown without a login. */
    String name();

    /** Returns the server whose files show how much disk space the copy needs. */
    Upstream server();

    /**
     * Checks that the copy can start, and changes nothing.
     *
     * @param isReceiving whether this node's server has a replication connection to the primary
     * @return the locations of the tablespaces by OID, as {@link #server} names them
     */
    Map<String, String> check(boolean isReceiving, Deadline deadline) throws OperationFailed;

    /** Copies the data durably, with the WAL that makes it consistent without an upstream. */
    void copy(Path directory, CloneLayout layout, CloneProgress progress, Duration stallLimit)
            throws IOException, SQLException, OperationFailed, InterruptedException;
}
