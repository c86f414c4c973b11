package io.quorate.agent.core.observation;

/** The state of this node's lease renewals. */
public enum RenewalView {
    NOT_DUE,
    DUE,
    /** A renewal has been sent and has no response yet, and the next one is not due. */
    IN_FLIGHT
}
