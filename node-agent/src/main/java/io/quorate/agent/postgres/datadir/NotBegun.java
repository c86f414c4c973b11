package io.quorate.agent.postgres.datadir;

/** Something that an operation needs is missing: it has not begun, and the server and its data are what they were. */
public final class NotBegun extends OperationFailed {
    private static final long serialVersionUID = 1L;

    public NotBegun(String message) {
        super(message);
    }
}
