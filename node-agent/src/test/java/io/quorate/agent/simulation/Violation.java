package io.quorate.agent.simulation;

/** Signals that an invariant was violated. */
final class Violation extends AssertionError {
    private static final long serialVersionUID = 1;

    Violation(String message) {
        super(message);
    }
}
