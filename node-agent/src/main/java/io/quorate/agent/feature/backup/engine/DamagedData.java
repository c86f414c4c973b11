package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.postgres.datadir.OperationFailed;

/** Reports that PostgreSQL found damage in restored data. Any other failure of a verification says nothing about the backup. */
public final class DamagedData extends OperationFailed {
    private static final long serialVersionUID = 1L;

    DamagedData(String detail) {
        super("the restored data is damaged: " + detail);
    }
}
