package io.quorate.agent.pki;

/** A file that says who somebody is cannot be used; the message names it and what to do. */
public final class IdentityException extends Exception {
    private static final long serialVersionUID = 1L;

    IdentityException(String message) {
        super(message);
    }
}
