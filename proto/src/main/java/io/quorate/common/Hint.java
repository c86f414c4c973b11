package io.quorate.common;

import java.util.List;

/**
 * Advises the operator what to do about a problem.
 *
 * @param text the advice; empty if there is nothing to do
 * @param commands command lines that the operator can copy, in the order in which the text needs them
 */
public record Hint(Kind kind, String text, List<String> commands) {
    public static final Hint NONE = of("");
    public static final String SHOW_AGENT_LOG = "journalctl -u quorate-agent -n 100";
    public static final String SHOW_AGENT_STATUS = "systemctl status quorate-agent";

    private static final String NODE_PLACEHOLDER = "NODE";

    /** Classifies the advice, so that it can be adapted to a paused cluster. */
    public enum Kind {
        /** The operator only has to wait for an automatic action. */
        WAIT,
        /** The advice already says how to proceed in a paused cluster. */
        FOR_PAUSE,
        OTHER
    }

    public Hint {
        commands = List.copyOf(commands);
    }

    public static Hint of(String text, String... commands) {
        return new Hint(Kind.OTHER, text, List.of(commands));
    }

    public static Hint toWait(String text, String... commands) {
        return new Hint(Kind.WAIT, text, List.of(commands));
    }

    public static Hint forPause(String text, String... commands) {
        return new Hint(Kind.FOR_PAUSE, text, List.of(commands));
    }

    /** Replaces the placeholder {@code NODE} in the text and the commands with the name of a node. */
    public Hint forNode(String node) {
        return new Hint(
                kind,
                text.replace(NODE_PLACEHOLDER, node),
                commands.stream()
                        .map(line -> line.replace(NODE_PLACEHOLDER, node))
                        .toList());
    }

    /** Returns the same commands with more specific advice. */
    public Hint withText(String other) {
        return new Hint(kind, other, commands);
    }
}
