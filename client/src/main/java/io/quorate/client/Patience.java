package io.quorate.client;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * Controls how long a command waits for a coordinator while the agents are slow to respond or are electing one. A
 * command does not wait if no agent is listening.
 *
 * @param limit the longest wait, within the timeout of the command
 * @param news receives the reason once, when the first attempt has found no coordinator and the search continues
 */
public record Patience(Duration limit, Consumer<String> news) {
    /** The default limit. An election takes up to 3 s, and many times longer on a busy machine. */
    public static final Duration STANDARD = Duration.ofSeconds(30);

    static final Patience SILENT = new Patience(STANDARD, reason -> {});
}
