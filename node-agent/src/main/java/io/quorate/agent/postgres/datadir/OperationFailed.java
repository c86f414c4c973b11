package io.quorate.agent.postgres.datadir;

/** An operation cannot go on; the message names what failed and the remedy. Does not leave the adapter. */
public class OperationFailed extends Exception {
    private static final long serialVersionUID = 1L;

    public OperationFailed(String message) {
        super(message);
    }

    public OperationFailed(String message, Throwable cause) {
        super(message + ": " + cause.getMessage(), cause);
    }
}
