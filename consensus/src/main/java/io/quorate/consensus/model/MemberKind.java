package io.quorate.consensus.model;

/** Distinguishes members that run PostgreSQL from witnesses. */
public enum MemberKind {
    DATA,
    /** A member without PostgreSQL. It votes in Raft and can be the coordinator, but never holds the lease. */
    WITNESS
}
