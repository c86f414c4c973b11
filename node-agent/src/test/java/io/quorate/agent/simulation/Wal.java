package io.quorate.agent.simulation;

import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The WAL of a data directory, as a linked list from the last record back to the first. Two WALs have the same content
 * as far as they share the same record objects.
 */
final class Wal {
    private static final long FIRST = 0x1000000;
    private static final long RECORD = 0x100;

    /** The WAL of a newly initialized database system. */
    static final Wal EMPTY = new Wal(null, new Timeline(1), 0, 0, 0);

    private final @Nullable Wal before;
    private final Timeline timeline;
    private final int length;
    private final long write;
    private final long epoch;
    private boolean isShutdown;

    private Wal(@Nullable Wal before, Timeline timeline, int length, long write, long epoch) {
        this.before = before;
        this.timeline = timeline;
        this.length = length;
        this.write = write;
        this.epoch = epoch;
    }

    /**
     * Returns this WAL with one more record.
     *
     * @param write the number of a client's write, or 0 for an internal record of the server
     */
    Wal with(long write, long epoch) {
        return new Wal(this, timeline, length + 1, write, epoch);
    }

    /** Returns this WAL with an end-of-recovery record, which starts the new timeline. */
    Wal promotedTo(Timeline next, long epoch) {
        return new Wal(this, next, length + 1, 0, epoch);
    }

    /** Returns this WAL with a shutdown checkpoint. */
    Wal withShutdown(long epoch) {
        Wal next = with(0, epoch);
        next.isShutdown = true;
        return next;
    }

    /** Returns the start of the last record if that is a shutdown checkpoint. */
    Optional<WalPosition> shutdownCheckpoint() {
        return Optional.ofNullable(before).filter(any -> isShutdown).map(Wal::end);
    }

    int length() {
        return length;
    }

    long write() {
        return write;
    }

    /** Returns the epoch in which the last record was written. */
    long epoch() {
        return epoch;
    }

    Timeline timeline() {
        return timeline;
    }

    WalPosition end() {
        return new WalPosition(timeline, lsn(length));
    }

    static Lsn lsn(int length) {
        return new Lsn(FIRST + RECORD * length);
    }

    /** Returns the size in bytes of the given number of records. */
    static long bytes(int records) {
        return RECORD * records;
    }

    /** Returns the prefix with the given number of records, or the whole WAL if it is shorter. */
    Wal first(int records) {
        Wal at = this;
        while (at.length > records && at.before != null) {
            at = at.before;
        }
        return at;
    }

    /** Returns the end of each earlier timeline, oldest first. */
    List<WalPosition> forks() {
        List<WalPosition> forks = new ArrayList<>();
        for (Wal at = this; at.before != null; at = at.before) {
            if (!at.before.timeline.equals(at.timeline)) {
                forks.add(0, at.before.end());
            }
        }
        return forks;
    }

    boolean isPrefixOf(Wal other) {
        return other.first(length) == this;
    }

    /** Returns the common prefix of both WALs. */
    Wal sharedWith(Wal other) {
        Wal mine = first(other.length);
        Wal others = other.first(length);
        while (mine != others && mine.before != null && others.before != null) {
            mine = mine.before;
            others = others.before;
        }
        return mine;
    }

    /** Returns where the other WAL leaves this one, unless both continue with the same timeline number there. */
    Optional<Lsn> forkFrom(Wal other) {
        int shared = sharedWith(other).length;
        return Optional.of(lsn(shared))
                .filter(any -> shared < length && !first(shared + 1).timeline.equals(other.first(shared + 1).timeline));
    }

    /** Returns the records after the given prefix, oldest first. */
    List<Wal> beyond(Wal prefix) {
        List<Wal> records = new ArrayList<>();
        for (Wal at = this; at != null && at.length > prefix.length; at = at.before) {
            records.add(at);
        }
        Collections.reverse(records);
        return records;
    }

    @Override
    public String toString() {
        return end() + (write == 0 ? "" : " (write " + write + ")");
    }
}
