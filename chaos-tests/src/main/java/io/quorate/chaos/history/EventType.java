package io.quorate.chaos.history;

/** The meaning of an event for its operation. */
public enum EventType {
    /** A client starts the operation. */
    INVOKE,
    /** The operation took effect. */
    OK,
    /** The operation certainly did not take effect, and never will. */
    FAIL,
    /**
     * The outcome is unknown: the operation may have taken effect, may do so later, or never will. All nemesis events
     * have this type too.
     */
    INFO
}
