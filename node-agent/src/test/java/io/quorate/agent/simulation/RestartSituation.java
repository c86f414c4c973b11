package io.quorate.agent.simulation;

/** What can happen to a restart that tries to keep the timeline. Tests require that their runs reach each case. */
enum RestartSituation {
    TIMELINE_KEPT,
    /** The server crashed, was killed, or was started by hand. */
    UNCLEAN_DATA,
    REVERTED_DATA,
    LEASE_NOT_SAFE,
    EARLIER_START_AWAITED,
    /** A start by hand failed while the fence was missing. */
    START_STOPPED_BY_THE_LOCK,
    POWER_LOST_WITHOUT_FENCE,
    AGENT_KILLED_WITHOUT_FENCE,
    LEFTOVER_LOCK
}
