package io.quorate.agent.postgres.datadir;

import io.quorate.agent.core.server.PostgresServer;

/** Reports that a checkpoint was abandoned so that the synchronous standbys can be changed. */
public final class CommitsBlocked extends OperationFailed {
    private static final long serialVersionUID = 1L;

    public CommitsBlocked() {
        super("abandoned because " + PostgresServer.COMMITS_BLOCKED);
    }
}
