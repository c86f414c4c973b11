package io.quorate.client.output;

/** Emphasis on terminals; everything is also said in words. */
public enum Style {
    /** For pipes, files, and terminals of people who set NO_COLOR. */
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
