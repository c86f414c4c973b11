package io.quorate.client.invocation;

/** Something that was typed, or a variable, is wrong in a way that picocli does not see. Its message goes to the person who typed. */
public final class Mistake extends RuntimeException {
    private static final long serialVersionUID = 1;

    Mistake(String message) {
        super(message);
    }
}
