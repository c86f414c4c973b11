package io.quorate.agent.simulation;

/** An event that a fault can wait for. Most bugs appear only when a fault occurs in the middle of a transition. */
enum Moment {
    ANY,
    GRANT,
    EXPIRY,
    RELEASE,
    RENEWAL,
    RESERVATION,
    PROMOTION,
    WRITABLE,
    ESTABLISHMENT,
    RECORD,
    ADMISSION,
    DOUBT,

    // The steps of a restart that keeps the timeline.
    START_LOCK,
    SHUTDOWN,
    CONTROL_FILE_CHECK,
    HELD_PROCESS,
    FENCE_REMOVAL,
    LEASE_CHECK,
    LAUNCH,
    FENCE_RETURN,
    UNLOCK;

    boolean isRestartStep() {
        return compareTo(START_LOCK) >= 0;
    }
}
