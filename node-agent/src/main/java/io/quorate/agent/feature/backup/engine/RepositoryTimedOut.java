package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.postgres.datadir.OperationFailed;

/** Reports that pgBackRest was killed at its time limit, which says nothing about the contents of the repository. */
final class RepositoryTimedOut extends OperationFailed {
    private static final long serialVersionUID = 1L;

    RepositoryTimedOut(String message) {
        super(message);
    }
}
