package io.quorate.agent.postgres.datadir;

/**
 * Thrown when a precondition of an operation is not met. The operation has not started, and the server and its data are
 * unchanged.
 */
public final class OperationNotStarted extends OperationFailed {
    private static final long serialVersionUID = 1L;

    public OperationNotStarted(String message) {
        super(message);
    }
}
