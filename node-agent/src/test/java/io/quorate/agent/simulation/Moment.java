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
    DOUBT
}
