package io.quorate.agent.simulation;

/** Something that has happened in a run with lost WAL. */
enum WalLossOutcome {
    LOST_BY_PRIMARY,
    LOST_BY_ELECTED_NODE,
    LOST_BY_STANDBY,
    DETECTED,
    /** The cluster relied on the node while there was no evidence of its loss. */
    USED_WITHOUT_EVIDENCE,
    REWIND_REFUSED,
    FORCED_FAILOVER
}
