package io.quorate.agent.pki;

/** Why a text is no invitation, or one that lets nobody in. The message is for a person, and has nothing of the text that is secret. */
public final class InvitationException extends Exception {
    private static final long serialVersionUID = 1L;

    InvitationException(String message) {
        super(message);
    }
}
