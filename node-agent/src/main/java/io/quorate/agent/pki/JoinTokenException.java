package io.quorate.agent.pki;

/**
 * Thrown when a join token is malformed or is not accepted. The message is meant for the user and contains no secret
 * part of the token.
 */
public final class JoinTokenException extends Exception {
    private static final long serialVersionUID = 1L;

    JoinTokenException(String message) {
        super(message);
    }
}
