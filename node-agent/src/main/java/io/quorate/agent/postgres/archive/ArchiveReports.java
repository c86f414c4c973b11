package io.quorate.agent.postgres.archive;

import io.quorate.consensus.model.WalPosition;
import java.util.List;

/**
 * Holds what the other nodes report about the archive.
 *
 * @param marks how far archiving has come according to each node that has the same database system
 * @param isFormerPrimaryFinishing the previous primary may still be archiving its last segments, and will report when it has finished
 */
public record ArchiveReports(List<WalPosition> marks, boolean isFormerPrimaryFinishing) {
    public static final ArchiveReports NONE = new ArchiveReports(List.of(), false);

    public ArchiveReports {
        marks = List.copyOf(marks);
    }
}
