package io.quorate.agent.core.loop;

import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The synchronous replication state of one server process while it is the primary in one epoch. Confined to the loop
 * thread.
 */
final class SyncRun {
    private final long postmaster;
    private final Epoch epoch;
    private final Lsn recovered;
    private final StandbyTimers tracks;
    private final StandbyLoss loss;
    private final Stopwatch since;
    private Optional<VerifiedSyncSet> verification;
    private boolean mayHavePendingRecord;
    private boolean wasOpen;

    /**
     * Creates the state for a newly observed primary.
     *
     * @param recovered a WAL position after everything that the server recovered
     * @param mayHavePendingRecord whether a record that was proposed by a previous agent, or before a restart, may still be
     *     applied
     */
    SyncRun(
            long postmaster,
            Epoch epoch,
            Lsn recovered,
            Optional<VerifiedSyncSet> verification,
            boolean mayHavePendingRecord,
            LongSupplier nanoTime) {
        this.postmaster = postmaster;
        this.epoch = epoch;
        this.recovered = recovered;
        this.verification = verification;
        this.mayHavePendingRecord = mayHavePendingRecord;
        this.tracks = new StandbyTimers(nanoTime);
        this.loss = new StandbyLoss(nanoTime);
        this.since = new Stopwatch(nanoTime);
        since.restart();
    }

    void setVerification(VerifiedSyncSet verified) {
        verification = Optional.of(verified);
    }

    /** Discards the verification, because it is unknown which set is in effect. */
    void invalidate() {
        verification = Optional.empty();
    }

    /**
     * Records that no earlier proposal can be applied any more, because the Raft log has a later record or the lease is
     * lost.
     */
    void settled() {
        mayHavePendingRecord = false;
    }

    /** Records that the server has admitted clients. This remains true if it refuses them later. */
    void opened() {
        wasOpen = true;
    }

    boolean wasOpen() {
        return wasOpen;
    }

    boolean mayHavePendingRecord() {
        return mayHavePendingRecord;
    }

    boolean matches(long server, Epoch inEpoch) {
        return postmaster == server && epoch.equals(inEpoch);
    }

    boolean isVerified(SyncSet configured, Map<NodeId, SeenStatus> others) {
        return verification
                .filter(verified -> verified.set().equals(configured))
                .filter(proven -> proven.hasSameIncarnations(others))
                .isPresent();
    }

    /**
     * Returns the position that a standby must confirm to have every commit that an older set may have acknowledged.
     */
    Lsn verifiedFrom() {
        return verification.map(VerifiedSyncSet::from).orElse(recovered);
    }

    Epoch epoch() {
        return epoch;
    }

    Lsn recovered() {
        return recovered;
    }

    StandbyLoss loss() {
        return loss;
    }

    StandbyTimers tracks() {
        return tracks;
    }

    /** Returns the time since this server process was first observed. */
    Duration age() {
        return since.elapsed();
    }
}
