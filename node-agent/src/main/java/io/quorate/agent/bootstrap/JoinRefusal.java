package io.quorate.agent.bootstrap;

/** Why a node cannot join; the message is for a person. */
public final class JoinRefusal extends Exception {
    private static final long serialVersionUID = 1;

    private final boolean mayPass;

    JoinRefusal(String message) {
        this(message, false);
    }

    /** @param mayPass nobody has said no: the same may be possible in a while */
    JoinRefusal(String message, boolean mayPass) {
        super(message);
        this.mayPass = mayPass;
    }

    boolean mayPass() {
        return mayPass;
    }
}
