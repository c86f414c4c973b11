package io.quorate.chaos.outcome;

/** How far a client had progressed when it received an error. */
public enum Phase {
    /** No session has been established yet. */
    CONNECTING,
    /** A session exists, but nothing that could change a row has been sent. */
    BEFORE_FIRST_STATEMENT,
    /** An explicit transaction is open, and its COMMIT has not been sent. */
    IN_TRANSACTION,
    /** COMMIT has been sent, or the statement commits implicitly. */
    COMMIT_SENT
}
