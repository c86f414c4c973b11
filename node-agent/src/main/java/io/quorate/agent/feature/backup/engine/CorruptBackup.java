package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.postgres.datadir.OperationFailed;

/** Reports that pgBackRest could not restore a backup because the content of a file in the repository is corrupt. */
final class CorruptBackup extends OperationFailed {
    private static final long serialVersionUID = 1L;

    CorruptBackup(String message) {
        super(message);
    }
}
