package io.quorate.agent.feature.backup.model;

import java.io.IOException;

/** Reports that a verification could not examine the backup. That is not a failed verification, because the backup may be intact. */
public final class VerificationNotPossible extends IOException {
    private static final long serialVersionUID = 1L;

    public VerificationNotPossible(String reason) {
        super("the backup cannot be verified now: " + reason);
    }
}
