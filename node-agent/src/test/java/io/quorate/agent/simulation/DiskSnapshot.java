package io.quorate.agent.simulation;

import io.quorate.consensus.model.WalPosition;

/**
 * The content of a data directory at one instant.
 *
 * @param isShutDownAsPrimary whether the control file has the state "shut down"
 */
record DiskSnapshot(Wal wal, boolean isShutDownAsPrimary) {
    /** Returns the start of the last record, which counts as the checkpoint that the control file names. */
    WalPosition checkpoint() {
        return wal.first(wal.length() - 1).end();
    }
}
