package io.quorate.consensus.log;

/** Controls the on-disk format of this node's Raft log. Implementations are thread-safe. */
public interface LogStorage {
    /** Returns the format version that an agent must support to open the stored Raft log. */
    int format();

    /**
     * Requests that the Raft log be stored so that only agents that support the given format version can open it. This
     * method returns immediately; {@link #format} shows when the change is complete. The change cannot be undone, so
     * requesting an earlier version has no effect.
     */
    void storeInFormat(int version);
}
