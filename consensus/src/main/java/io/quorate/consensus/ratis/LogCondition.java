package io.quorate.consensus.ratis;

/** Says whether a Raft identity may still use its log. Any condition but the first is permanent. */
public enum LogCondition {
    INTACT,
    /** The log has lost entries or votes, so the node must rejoin under a new Raft identity. */
    DAMAGED,
    /** The node has applied commands that the leader's history lacks, so an operator must choose between the two. */
    CONTRADICTED
}
