package io.quorate.agent.bootstrap;

/** Thrown when a node cannot join the cluster. The message is meant for the operator. */
public final class JoinRefusal extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean mayPass;

    JoinRefusal(String message) {
        this(message, false);
    }

    /**
     * Creates the exception.
     *
     * @param mayPass whether the failure is transient: no member has refused the request, so a retry may succeed
     */
    JoinRefusal(String message, boolean mayPass) {
        super(message);
        this.mayPass = mayPass;
    }

    boolean mayPass() {
        return mayPass;
    }
}
