package io.quorate.agent.postgres.rewind;

import io.quorate.agent.postgres.datadir.OperationFailed;

/** Reports that a rewind was interrupted because its source server restarted or became unreachable. The rewind can be resumed. */
public final class SourceLost extends OperationFailed {
    private static final long serialVersionUID = 1L;

    public SourceLost(String message) {
        super(message);
    }
}
