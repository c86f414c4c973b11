package io.quorate.agent.network.transport;

import java.util.Collection;

/**
 * The stage that an agent has reached in the migration to TLS, as seen by another agent. A plaintext cluster migrates
 * without downtime, one stage at a time.
 */
public enum TlsMigrationStage {
    /** The agent does not respond. */
    SILENT,
    /** The agent does not support TLS, or has no certificate authority. */
    PLAINTEXT,
    /** The agent accepts both TLS and plaintext, and connects with plaintext. */
    LISTENS,
    /** The agent accepts both TLS and plaintext, and connects with TLS. */
    DIALS,
    /** The agent permanently uses only TLS. */
    DONE;

    /**
     * Returns the stage to which an agent with a certificate authority may advance. Agents advance one stage at a time
     * and never go back.
     *
     * @param others the current stages of all other agents
     */
    TlsMigrationStage next(Collection<TlsMigrationStage> others) {
        // An agent that was down while the others migrated cannot communicate with them until it has migrated too.
        if (this == DONE || others.contains(DONE)) {
            return DONE;
        }
        return others.stream().allMatch(other -> other.compareTo(this) >= 0) ? after() : this;
    }

    private TlsMigrationStage after() {
        return this == LISTENS ? DIALS : DONE;
    }

    boolean dialsTls() {
        return compareTo(DIALS) >= 0;
    }
}
