package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.feature.backup.model.Lineage;
import io.quorate.agent.feature.backup.model.RecoveryPlan.Stop;
import io.quorate.agent.feature.backup.model.RecoveryTarget;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.format.WalPage;
import io.quorate.agent.postgres.format.WalRecord;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Finds the WAL records that an LSN, a transaction ID or the name of a restore point can refer to. PostgreSQL itself
 * would stop at the first match after the backup: it ignores the transaction ID epoch, accepts an abort, and does not
 * notice a second restore point of the same name.
 */
final class TargetSearch {
    private static final long REPORT_EVERY_BYTES = 1L << 30;

    private final RestorePoint point;
    private final SystemWal wal;
    private final Consumer<String> phases;
    private boolean isComplete = true;
    private long reported = -1;

    /**
     * A WAL record that matches the target.
     *
     * @param description a description of the record for the operator
     * @param objection the reason why the restore must not stop there, if any
     */
    record Match(Lineage lineage, Stop stop, String description, Optional<String> objection) {
        Timeline timeline() {
            return lineage.timelineBefore(stop.isInclusive() ? stop.end() : stop.start());
        }
    }

    TargetSearch(RestorePoint point, SystemWal wal, Consumer<String> phases) {
        this.point = point;
        this.wal = wal;
        this.phases = phases;
    }

    /** Returns false if a part of the WAL that was to be searched is missing or invalid. */
    boolean isComplete() {
        return isComplete;
    }

    /** Searches each lineage from this location on. A record that several lineages share is returned once. */
    List<Match> in(List<Lineage> lineages, Lsn from) throws IOException, OperationFailed, InterruptedException {
        List<Match> matches = new ArrayList<>();
        for (int i = 0; i < lineages.size(); i++) {
            Lineage lineage = lineages.get(i);
            Lsn own = lineages.subList(0, i).stream()
                    .map(lineage::commonEnd)
                    .reduce(from, (one, other) -> one.isAfter(other) ? one : other);
            if (point.target() instanceof RecoveryTarget.Location location) {
                atLocation(lineage, location.lsn())
                        .filter(match -> matches.stream().map(Match::timeline).noneMatch(match.timeline()::equals))
                        .ifPresent(matches::add);
            } else {
                matches.addAll(scan(lineage, own));
            }
        }
        return matches;
    }

    /**
     * Returns the match for an LSN target. It stops after the preceding record if possible, so that the end of the
     * archive is a valid target.
     */
    private Optional<Match> atLocation(Lineage lineage, Lsn lsn)
            throws IOException, OperationFailed, InterruptedException {
        if (lsn.value() < 0 || lsn.value() > Long.MAX_VALUE / 2) {
            return Optional.empty();
        }
        long limit = lsn.value() + (point.isInclusive() ? 1 : 0);
        // A record that contains the location may have begun in the previous segment.
        Lsn from = new Lsn(Math.max(0, limit - 2 * wal.segmentBytes()));
        Optional<WalRecord> before = wal.last(lineage, from, new Lsn(limit), record -> true);
        // The WAL of a running server has a page header after a record that fills its page.
        long slack = before.filter(record -> record.end().value() % WalPage.DEFAULT_BYTES == 0)
                        .isPresent()
                ? WalPage.LONG_HEADER
                : 0;
        return before.filter(record -> lsn.value() <= record.end().value() + slack)
                .map(record -> new Match(
                        lineage, new Stop(record.start(), record.end(), true), "LSN " + lsn, Optional.empty()));
    }

    private List<Match> scan(Lineage lineage, Lsn from) throws IOException, OperationFailed, InterruptedException {
        List<WalRecord> found = new ArrayList<>();
        isComplete &= wal.visit(lineage, from, Lineage.END, record -> {
            reported = reported < 0 ? record.start().value() : reported;
            if (Math.abs(record.start().value() - reported) >= REPORT_EVERY_BYTES) {
                reported = record.start().value();
                phases.accept("searching the WAL at LSN " + record.start());
            }
            if (isCandidate(record)) {
                found.add(record);
            }
            return true;
        });
        List<Match> matches = new ArrayList<>();
        for (WalRecord record : found) {
            if (!(point.target() instanceof RecoveryTarget.Transaction transaction)) {
                Stop after = new Stop(record.start(), record.end(), true);
                String description = "restore point created at " + record.time() + " (LSN " + record.start() + ")";
                matches.add(new Match(lineage, after, description, Optional.empty()));
            } else if (isInEpoch(lineage, record, transaction.id())) {
                matches.add(transactionMatch(lineage, record, transaction.id()));
            }
        }
        return matches;
    }

    private boolean isCandidate(WalRecord record) {
        if (point.target() instanceof RecoveryTarget.Transaction transaction) {
            int xid = (int) transaction.id();
            return record.endsTransaction() && (record.transaction() == xid || record.hasSubtransaction(xid));
        }
        return record.kind() == WalRecord.Kind.RESTORE_POINT
                && point.target().equals(new RecoveryTarget.Named(record.name()));
    }

    /**
     * Returns true if the record belongs to the transaction ID epoch of the given ID. A transaction is less than 2^31
     * IDs away from the preceding checkpoint, which records the epoch.
     */
    private boolean isInEpoch(Lineage lineage, WalRecord record, long id)
            throws IOException, OperationFailed, InterruptedException {
        if (id >>> Integer.SIZE == 0) {
            return true;
        }
        return wal.last(lineage, Lineage.START, record.start(), WalRecord::isCheckpoint)
                .filter(checkpoint -> Math.abs(checkpoint.nextTransaction() - id) <= Integer.MAX_VALUE)
                .isPresent();
    }

    private Match transactionMatch(Lineage lineage, WalRecord record, long id) {
        String where = " at " + record.time() + " (LSN " + record.start() + ")";
        Optional<String> objection = Optional.empty();
        if (!record.isCommit()) {
            objection = Optional.of("transaction " + id + " was rolled back" + where
                    + ", so it has no commit: --to lsn:" + record.start() + " stops at the rollback");
        } else if (record.transaction() != (int) id) {
            objection = Optional.of(id
                    + " is a subtransaction, which has no commit of its own: specify its top-level transaction with --to xid:"
                    + Integer.toUnsignedString(record.transaction()));
        }
        return new Match(
                lineage,
                new Stop(record.start(), record.end(), point.isInclusive()),
                (record.isCommit() ? "commit" : "rollback") + where,
                objection);
    }
}
