package io.quorate.agent.app.bootstrap;

/** Thrown when a node cannot join the cluster. The message is meant for the operator. */
public final class JoinRefusal extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean isTransient;

    public JoinRefusal(String message) {
        this(message, false);
    }

    /**
     * Creates the exception.
     *
     * @param isTransient whether the failure is transient: no member has refused the request, so a retry may succeed
     */
    JoinRefusal(String message, boolean isTransient) {
        super(message);
        this.isTransient = isTransient;
    }

    public boolean isTransient() {
        return isTransient;
    }
}
