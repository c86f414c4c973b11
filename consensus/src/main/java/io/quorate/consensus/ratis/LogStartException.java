package io.quorate.consensus.ratis;

import java.io.Serial;

/**
 * Thrown when the Raft log cannot be started on this node. The message is meant for operators: it describes the problem
 * and how to fix it.
 */
public final class LogStartException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    private final boolean needsRepair;

    LogStartException(String message) {
        this(message, LogCondition.INTACT);
    }

    LogStartException(String message, LogCondition condition) {
        super(message);
        this.needsRepair = condition != LogCondition.INTACT;
    }

    /**
     * Creates an exception with a cause. This constructor is also used when a file that the Raft log needs before it
     * can continue could not be written.
     */
    public LogStartException(String message, Throwable cause) {
        super(message, cause);
        this.needsRepair = false;
    }

    /** Returns true if this Raft identity can never start again, and false if the cause may be temporary. */
    public boolean needsRepair() {
        return needsRepair;
    }
}
