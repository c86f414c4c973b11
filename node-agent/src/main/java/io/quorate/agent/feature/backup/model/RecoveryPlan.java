package io.quorate.agent.feature.backup.model;

import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.consensus.model.Lsn;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Records how a restore reaches its target. It is decided once, so that the backup that was announced is the one that is used.
 *
 * @param lineage the WAL to replay; empty only for the end of a backup whose WAL position pgBackRest has not recorded
 * @param stop the record at which recovery stops, for the targets LSN, transaction ID and restore point
 * @param warnings what the operator should know before confirming
 */
public record RecoveryPlan(StoredBackup backup, Optional<Lineage> lineage, Optional<Stop> stop, List<String> warnings) {
    public RecoveryPlan {
        warnings = List.copyOf(warnings);
    }

    public RecoveryPlan withWarnings(List<String> more) {
        return new RecoveryPlan(
                backup,
                lineage,
                stop,
                Stream.concat(warnings.stream(), more.stream()).toList());
    }

    /**
     * The WAL record at which recovery stops.
     *
     * @param start the start of the record
     * @param end the end of the record
     * @param isInclusive whether the record itself is replayed
     */
    public record Stop(Lsn start, Lsn end, boolean isInclusive) {
        /** Returns where the replayed WAL ends, give or take a page header. */
        public Lsn boundary() {
            return isInclusive ? end : start;
        }
    }
}
