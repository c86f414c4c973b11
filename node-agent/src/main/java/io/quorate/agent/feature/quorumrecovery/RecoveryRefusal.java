package io.quorate.agent.feature.quorumrecovery;

import java.io.Serial;

/**
 * Reports that a recovery order could not be created or accepted, and that nothing was changed. The message is meant
 * for the operator.
 */
public final class RecoveryRefusal extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    public RecoveryRefusal(String message) {
        super(message);
    }
}
