package io.quorate.chaos.lab;

/**
 * Reports that the container engine, the machine or the harness failed, so that no verdict about the product is
 * possible.
 */
public final class InfrastructureException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public InfrastructureException(String message) {
        super(message);
    }

    public InfrastructureException(String message, Throwable cause) {
        super(message, cause);
    }
}
