package io.quorate.agent.postgres.standbyupgrade;

import io.quorate.consensus.model.DatabaseReplacement;
import java.io.IOException;
import java.util.Optional;

/** Provides the {@link StandbyImage} of the node that ran pg_upgrade. */
public interface ImageSource {
    /** Returns the last replacement of the cluster's data that the Raft log has accepted, if there was one. */
    Optional<DatabaseReplacement> lastReplacement();

    /**
     * Fetches a part of the image. Blocks for a limited time.
     *
     * @return the bytes from the offset on, of which there are none at the end; empty if there is no such image
     * @throws IOException if the node did not answer or could not read the image
     */
    Optional<byte[]> read(DatabaseReplacement replacement, long offset) throws IOException;
}
