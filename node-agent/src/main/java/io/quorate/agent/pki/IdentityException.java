package io.quorate.agent.pki;

/** Thrown when a key or certificate file cannot be used. The message names the file and the remedy. */
public final class IdentityException extends Exception {
    private static final long serialVersionUID = 1L;

    IdentityException(String message) {
        super(message);
    }
}
