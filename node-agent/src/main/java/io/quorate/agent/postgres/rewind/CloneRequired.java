package io.quorate.agent.postgres.rewind;

import io.quorate.agent.postgres.datadir.OperationFailed;

/** Reports that another attempt to rewind this data directory cannot succeed. */
public final class CloneRequired extends OperationFailed {
    private static final long serialVersionUID = 1L;

    public CloneRequired(String message) {
        super(message);
    }
}
