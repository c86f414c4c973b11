package io.quorate.agent.postgres.rewind;

import io.quorate.agent.postgres.datadir.OperationFailed;

/** Thrown before a rewind if pg_rewind would fail on a file. A clone would often fail too, so the rewind is retried for a while. */
public final class FileInaccessible extends OperationFailed {
    private static final long serialVersionUID = 1L;

    public FileInaccessible(String message) {
        super(message);
    }
}
