package io.quorate.agent.postgres.datadir;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What PostgreSQL's configuration may say of its log so that its words are where the agent reads them, in English; and the options that make
 * it so for one run of a program.
 */
final class PlainLog {
    /** With a form of the values that are as good. */
    private static final Map<String, Choice> SETTINGS = new TreeMap<>(Map.of(
            "logging_collector", new Choice("off", "off"),
            "log_destination", new Choice("stderr", ".*(stderr|csvlog|jsonlog).*"),
            "lc_messages", new Choice("C", "|POSIX|C(\\..*)?|en.*"),
            "log_min_messages", new Choice("warning", "(?!fatal|panic).*")));

    private PlainLog() {}

    private record Choice(String plain, String asGood) {}

    static List<String> names() {
        return List.copyOf(SETTINGS.keySet());
    }

    static boolean isPlain(String name, String value) {
        return value.matches(Objects.requireNonNull(SETTINGS.get(name), name).asGood());
    }

    /** @param asked a setting of which the configuration's own value is to count */
    static List<String> options(String asked) {
        return SETTINGS.entrySet().stream()
                .filter(setting -> !setting.getKey().equals(asked))
                .flatMap(setting -> Stream.of(
                        "-c", setting.getKey() + "=" + setting.getValue().plain()))
                .toList();
    }
}
