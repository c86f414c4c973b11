package io.quorate.agent.postgres.datadir;

/**
 * Thrown when an operation cannot continue. The message names what failed and the remedy. This exception never leaves
 * the adapter.
 */
public class OperationFailed extends Exception {
    private static final long serialVersionUID = 1L;

    public OperationFailed(String message) {
        super(message);
    }

    public OperationFailed(String message, Throwable cause) {
        super(message + ": " + cause.getMessage(), cause);
    }
}
