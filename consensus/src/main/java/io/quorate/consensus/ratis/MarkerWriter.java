package io.quorate.consensus.ratis;

import io.quorate.consensus.log.AppliedState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.function.CheckedFunction;

/**
 * Updates the {@link LogMarker} of a running Raft server. A failed write ends the Raft log, and throws
 * {@link UncheckedIOException}, so that nothing is acknowledged. This class is thread-safe.
 */
final class MarkerWriter {
    private final Path file;
    private final Path group;
    private final LogEvents events;
    private final AtomicBoolean disqualified = new AtomicBoolean();
    private volatile LogMarker marker;
    private volatile long limit = Long.MAX_VALUE;

    MarkerWriter(Path file, Path group, LogMarker stored, LogEvents events) {
        this.file = file;
        this.group = group;
        this.marker = stored;
        this.events = events;
    }

    TermIndex entry() {
        return marker.entry();
    }

    /** Advances the marker to a flushed entry. */
    void raise(TermIndex entry) {
        if (entry.getIndex() > marker.index()) {
            update(now -> entry.getIndex() > now.index() && entry.getIndex() <= limit ? now.at(entry) : now);
        }
    }

    /** Records the term of a vote before it is cast. */
    void mayVoteIn(long term) {
        update(now -> now.withVoteIn(term));
    }

    /** Updates the {@link StateCopy} after a marked entry, unless that entry is only being replayed. */
    void applied(AppliedState applied) {
        if (applied.index() >= marker.index()) {
            new StateCopy(file).update(applied);
        }
    }

    /** Moves the marker back to the last entry that a truncation keeps. */
    void lower(TermIndex entry) {
        update(now -> entry.getIndex() < now.index() ? now.at(entry) : now);
    }

    /** Returns the last index for which Ratis's flush index can be trusted. */
    long limit() {
        return limit;
    }

    /** Sets the {@link #limit} while entries are replaced, because Ratis then counts entries as flushed too early. */
    void limitTo(long index) {
        limit = index;
    }

    /** Records the checksum of the voters, whose log entry may now be purged. */
    void snapshotStored(long index) {
        update(now -> {
            // Ratis does not flush the renames of the snapshot directory and of the list of voters.
            SnapshotFile.force(group);
            SnapshotFile.force(group.resolve(RaftDirectory.LOG));
            return now.withVoters(index, StoredLogCheck.votersChecksum(group));
        });
    }

    /** Ends the participation of this Raft identity, also for all later starts. */
    void disqualify(LogCondition condition, String reason) {
        if (!disqualified.getAndSet(true)) {
            update(now -> LogMarker.of(now.identity(), condition));
            events.died(reason);
        }
    }

    boolean isDisqualified() {
        return disqualified.get();
    }

    private synchronized void update(CheckedFunction<LogMarker, LogMarker, IOException> change) {
        try {
            LogMarker next = change.apply(marker);
            if (!next.equals(marker)) {
                next.write(file);
                marker = next;
            }
        } catch (IOException e) {
            events.died("could not write \"" + file + "\": " + e);
            throw new UncheckedIOException(e);
        }
    }
}
