package io.quorate.agent.config;

import java.util.List;

/** Thrown when the configuration is invalid. The message lists every problem, one per line. */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<String> problems;

    /**
     * Creates an exception for the given problems.
     *
     * @param problems the messages, in the form described at {@link #problems}
     */
    public ConfigException(List<String> problems) {
        super(String.join(System.lineSeparator(), problems));
        this.problems = List.copyOf(problems);
    }

    /** Returns one message per problem. Each names the location, the key, the actual value and the expected value. */
    public List<String> problems() {
        return problems;
    }
}
