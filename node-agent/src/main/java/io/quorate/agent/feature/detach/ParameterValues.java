package io.quorate.agent.feature.detach;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ConfigTree;
import io.quorate.agent.postgres.config.ListenerSettings;
import io.quorate.agent.postgres.datadir.ConfigLine;
import io.quorate.agent.postgres.datadir.ConfigText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The parameter values that configuration files assign, of which the last one for each name takes effect.
 *
 * @param values the decoded values by lower-case name
 */
record ParameterValues(Map<String, String> values) {
    static final ParameterValues NONE = new ParameterValues(Map.of());

    private static final Set<String> OFF = Set.of("", "off", "false", "no", "0");

    /** Reads a file and its includes. A missing file assigns nothing. */
    static ParameterValues read(Path file) throws IOException {
        return NONE.with(ConfigTree.linesOf(file).stream().map(ConfigTree.Line::content));
    }

    /** Returns these values, overridden by the lines of a raw text. */
    ParameterValues with(String raw) {
        return with(ConfigText.lines(raw).stream().flatMap(line -> ConfigLine.parse(line).stream()));
    }

    private ParameterValues with(Stream<ConfigLine> lines) {
        Map<String, String> all = new TreeMap<>(values);
        lines.filter(line -> !line.isInclude()).forEach(line -> all.put(line.name(), RawText.readable(line.value())));
        return new ParameterValues(Collections.unmodifiableMap(all));
    }

    String get(String name, String otherwise) {
        return values.getOrDefault(name, otherwise);
    }

    boolean has(String name, String value) {
        return value.equals(values.get(name));
    }

    /** Returns whether a parameter whose default is off or empty has another value. */
    boolean isOn(String name) {
        return !OFF.contains(get(name, "").toLowerCase(Locale.ROOT));
    }

    /** Splits the value of a parameter that is a comma-separated list. An invalid list has no elements. */
    static List<String> elements(String value) {
        return ListenerSettings.split(value).orElse(List.of());
    }
}
