package io.quorate.chaos.check;

/** The verdict of a checker. A run passes only with {@link #VALID}. */
public enum Verdict {
    VALID,
    /** A guarantee was violated. */
    INVALID,
    /** The history lacks the evidence that is needed for a verdict. */
    UNKNOWN
}
