package io.quorate.consensus.model;

/** The durability mode, which defines where a write is stored before it is acknowledged to the client. */
public enum Durability {
    /** A write is stored only on the primary's disk. A failover may lose writes that no standby had received. */
    ASYNC,
    /**
     * A write is stored on enough standbys that no automatic action can lose it. If the Raft log records that the
     * primary has no synchronous standbys, the primary continues without them.
     */
    QUORUM,
    /** Like {@link #QUORUM}, except that no write is acknowledged while there are too few synchronous standbys. */
    STRICT
}
