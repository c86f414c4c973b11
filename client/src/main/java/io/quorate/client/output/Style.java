package io.quorate.client.output;

/** Adds colour and bold text for terminals. Emphasis never carries information that the text does not. */
public enum Style {
    /** No emphasis, for pipes, files, and terminals with NO_COLOR set. */
    PLAIN,
    COLOUR;

    private static final String RESET = "\u001b[0m";

    public String bold(String text) {
        return wrap("\u001b[1m", text);
    }

    public String red(String text) {
        return wrap("\u001b[31m", text);
    }

    public String yellow(String text) {
        return wrap("\u001b[33m", text);
    }

    private String wrap(String code, String text) {
        return this == PLAIN ? text : code + text + RESET;
    }
}
