package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.Lineage;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.wal.FileCopies;
import io.quorate.common.host.FailureText;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.WalPosition;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The result of searching the WAL that was written during a backup for a copy of a database that its replay gets wrong;
 * see {@link FileCopies}. The restored pages are valid, so no check of the data can find that.
 */
sealed interface CopyCheck {
    record Harmless() implements CopyCheck {}

    record Harmful(String detail) implements CopyCheck {}

    /** The WAL could not be read to the end of the backup. */
    record Unknown(String detail) implements CopyCheck {}

    static CopyCheck of(SystemWal wal, BackupInfo info, StoredBackup backup) throws IOException, InterruptedException {
        Optional<Lsn> start = info.walStart(backup.label());
        if (start.isEmpty() || backup.walEnd().isEmpty()) {
            // A backup of a stopped server has no WAL. Neither are the positions known for one of an unsupported
            // version.
            return new Harmless();
        }
        WalPosition end = backup.walEnd().get();
        FileCopies copies = FileCopies.forOnlineCopy(end.lsn());
        String unknown = "could not check backup " + backup.label() + " for copied databases: ";
        try {
            boolean[] isConsistent = {false};
            boolean isContinuous = wal.visit(new Lineage(end.timeline(), List.of()), start.get(), end.lsn(), record -> {
                isConsistent[0] = !copies.read(record);
                return true;
            });
            return isContinuous && isConsistent[0]
                    ? copies.damage().<CopyCheck>map(Harmful::new).orElseGet(Harmless::new)
                    : new Unknown(unknown + "WAL between " + start.get() + " and " + end.lsn()
                            + " is missing from the archive or unreadable");
        } catch (OperationFailed e) {
            return new Unknown(unknown + FailureText.of(e));
        }
    }
}
