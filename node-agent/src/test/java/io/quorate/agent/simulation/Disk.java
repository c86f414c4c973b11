package io.quorate.agent.simulation;

import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.VolumeState;
import io.quorate.agent.core.server.PromiseInMemory;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Incarnation;
import io.quorate.consensus.model.WalPosition;
import java.util.Optional;

/** A simulated data directory: the state of a PostgreSQL server that outlives its processes. */
final class Disk {
    DataDirectory directory = DataDirectory.EMPTY;
    Optional<Long> systemIdentifier = Optional.empty();
    Optional<Incarnation> incarnation = Optional.empty();

    VolumeState volumes = VolumeState.COMPLETE;

    /** True if the current incarnation began because the agent had detected lost WAL. */
    boolean isMarkedDamaged;

    /** The durable flush record. It is in the agent's state directory, so it outlives the data directory. */
    Optional<FlushedWal> flushRecord = Optional.empty();

    /** The written WAL. The last records may not be flushed yet. */
    Wal wal = Wal.EMPTY;

    /** The number of records that survive a power loss. */
    int flushed;

    /** True if the directory really contains an incomplete copy, whether or not it is marked as such. */
    boolean isHalfCopied;

    /** The long-running operation that an agent is performing on the directory, if any. */
    String runningOperation = "";

    /** The end of the WAL at the last clean shutdown. Empty after the server has been started again. */
    Optional<WalPosition> shutDownAt = Optional.empty();

    /** True if the server was a primary when it was shut down. */
    boolean wasPrimary;

    boolean isFenced;

    /**
     * True if both parts of the fence are really missing, whatever is reported. If either part exists, the server
     * starts in recovery or does not start.
     */
    boolean isWithoutFence;

    /** False if a power loss would remove the fence, because it was not synced since its last removal. */
    boolean isFenceSynced = true;

    boolean isStartLocked;
    private boolean isStartLockSynced;

    boolean hasUnloggedTables;
    /** True from a start as primary until a clean shutdown or a recovery, because nothing else flushes these tables. */
    boolean mayHaveHalfWrittenTables;
    /** The number of rows in unlogged tables. Recovery empties these tables. */
    long unloggedRows;

    /**
     * The snapshot to which the stopped server's volume was reverted. Only a start without recovery sees it. The
     * current data returns before any other start; {@link #truncate} simulates a permanent loss.
     */
    Optional<DiskSnapshot> revertedTo = Optional.empty();

    private Optional<DiskSnapshot> lastShutdown = Optional.empty();
    private Optional<DiskSnapshot> previousShutdown = Optional.empty();

    PromiseInMemory promise = PromiseInMemory.NONE;

    /** The epoch of the primary that this server belongs to. */
    Epoch epoch = Epoch.NONE;

    /** Assigns a new incarnation after the content of the directory has been replaced. */
    void setIncarnation(long number) {
        isMarkedDamaged = false;
        incarnation = Optional.of(new Incarnation(String.format("%016x", number)));
    }

    void flush() {
        flushed = wal.length();
    }

    /** Returns the flushed WAL. It survives a crash, and no other node has received more of it. */
    Wal flushedWal() {
        return wal.first(flushed);
    }

    void shutDown(boolean asPrimary) {
        shutDownAt = Optional.of(wal.end());
        wasPrimary = asPrimary;
        mayHaveHalfWrittenTables = false;
        wal = asPrimary ? wal.withShutdown(epoch.number()) : wal;
        flush();
        previousShutdown = lastShutdown;
        lastShutdown = Optional.of(snapshot());
    }

    DiskSnapshot snapshot() {
        return new DiskSnapshot(flushedWal(), shutDownAt.isPresent() && wasPrimary);
    }

    /** Reverts the volume to the shutdown before the last one, if there was one, or else to just before the last. */
    void revert(boolean toEarlierShutdown) {
        revertedTo = previousShutdown
                .filter(any -> toEarlierShutdown)
                .or(() -> Optional.of(new DiskSnapshot(wal.first(flushed - 1), false)));
    }

    /** Takes a snapshot of the whole disk, with the agent's state files, and returns the action that reverts to it. */
    Runnable takeImage() {
        Disk image = new Disk();
        image.assign(this);
        image.losePower();
        return () -> assign(image);
    }

    private void assign(Disk from) {
        directory = from.directory;
        systemIdentifier = from.systemIdentifier;
        incarnation = from.incarnation;
        isMarkedDamaged = from.isMarkedDamaged;
        flushRecord = from.flushRecord;
        wal = from.wal;
        flushed = from.flushed;
        isHalfCopied = from.isHalfCopied;
        shutDownAt = from.shutDownAt;
        wasPrimary = from.wasPrimary;
        isFenced = from.isFenced;
        isWithoutFence = from.isWithoutFence;
        isFenceSynced = from.isFenceSynced;
        isStartLocked = from.isStartLocked;
        isStartLockSynced = from.isStartLockSynced;
        promise = from.promise;
        epoch = from.epoch;
    }

    void lockStarts(boolean isSynced) {
        isStartLocked = true;
        isStartLockSynced = isSynced;
    }

    void removeFence() {
        isFenced = false;
        isWithoutFence = true;
        isFenceSynced = false;
    }

    /** Discards the WAL that was not flushed, and the fence and the start lock if they were not synced. */
    void losePower() {
        wal = flushedWal();
        isStartLocked &= isStartLockSynced;
        if (!isFenceSynced) {
            removeFence();
        }
    }

    /** Loses all WAL after the given number of records, although it was flushed. */
    void truncate(int records) {
        wal = wal.first(records);
        flush();
        shutDownAt = Optional.empty();
    }

    /** Simulates replacing the disk with an empty one. */
    void lose() {
        isMarkedDamaged = false;
        directory = DataDirectory.EMPTY;
        isHalfCopied = false;
        systemIdentifier = Optional.empty();
        incarnation = Optional.empty();
        wal = Wal.EMPTY;
        flushed = 0;
        shutDownAt = Optional.empty();
        isFenced = false;
        isWithoutFence = false;
        isFenceSynced = true;
        isStartLocked = false;
        promise = PromiseInMemory.NONE;
        epoch = Epoch.NONE;
    }

    /** Simulates an operator who manually replaces the directory with a copy from another node. */
    void restore(Disk from, long incarnationNumber) {
        if (from != this) {
            copy(from, incarnationNumber);
            promise = from.promise;
            epoch = from.epoch;
        }
    }

    /** Replaces the content with that of another data directory. */
    void copy(Disk from, long incarnationNumber) {
        directory = DataDirectory.PRESENT;
        isHalfCopied = false;
        systemIdentifier = from.systemIdentifier;
        setIncarnation(incarnationNumber);
        wal = from.flushedWal();
        flush();
        shutDownAt = Optional.empty();
        installFence();
    }

    void installFence() {
        isFenced = directory == DataDirectory.PRESENT;
        isWithoutFence = false;
    }
}
