package io.quorate.chaos.history;

/** The outcome of an operation. */
public enum Outcome {
    OK,
    /** The operation certainly did not take effect. */
    FAIL,
    /** The outcome is unknown. This includes operations that were still running at the end of the run. */
    INFO
}
