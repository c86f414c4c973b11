package io.quorate.agent.postgres.datadir;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Defines the logging settings with which PostgreSQL writes English messages to the place where the agent reads them,
 * and the options that enforce these settings for one program run.
 */
final class PlainLog {
    /** The value to enforce for each parameter, with a pattern of the values that are equally acceptable. */
    private static final Map<String, Choice> SETTINGS = new TreeMap<>(Map.of(
            "logging_collector", new Choice("off", "off"),
            "log_destination", new Choice("stderr", ".*(stderr|csvlog|jsonlog).*"),
            "lc_messages", new Choice("C", "|POSIX|C(\\..*)?|en.*"),
            "log_min_messages", new Choice("warning", "(?!fatal|panic).*")));

    private PlainLog() {}

    private record Choice(String plain, String acceptable) {}

    static List<String> names() {
        return List.copyOf(SETTINGS.keySet());
    }

    static boolean isPlain(String name, String value) {
        return value.matches(Objects.requireNonNull(SETTINGS.get(name), name).acceptable());
    }

    /**
     * Returns the command-line options that enforce the logging settings.
     *
     * @param queried a parameter that is not overridden, because its configured value is being queried
     */
    static List<String> options(String queried) {
        return SETTINGS.entrySet().stream()
                .filter(setting -> !setting.getKey().equals(queried))
                .flatMap(setting -> Stream.of(
                        "-c", setting.getKey() + "=" + setting.getValue().plain()))
                .toList();
    }
}
