package io.quorate.consensus.log;

/** Indicates whether the Raft log works on this node. */
public sealed interface LogHealth {

    /** The node is participating in the Raft group. */
    record Healthy() implements LogHealth {}

    /**
     * The Raft server in this process has failed permanently. The agent must fence PostgreSQL and exit with a nonzero
     * status.
     */
    record Dead(String reason) implements LogHealth {}
}
