package io.quorate.agent.postgres.datadir;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The syntax of PostgreSQL's configuration files (manual, section 20.1.2), as far as the agent must know it. What is read is raw text: see
 * {@link io.quorate.agent.os.RawText}.
 */
public final class ConfigText {
    private ConfigText() {}

    /** {@code name = 'value'}, with what is special inside the quotes escaped. */
    public static String setting(String name, String value) {
        return name + " = " + quoted(value) + "\n";
    }

    public static String quoted(String value) {
        if (value.indexOf('\n') >= 0 || value.indexOf('\r') >= 0) {
            throw new IllegalArgumentException("a setting's value must be on one line");
        }
        return "'" + value.replace("\\", "\\\\").replace("'", "''") + "'";
    }

    /** Each with its end, so that together they are the text. Only a line feed ends one. */
    public static List<String> lines(String text) {
        List<String> lines = new ArrayList<>();
        for (int start = 0; start < text.length(); ) {
            int end = text.indexOf('\n', start) + 1;
            lines.add(text.substring(start, end == 0 ? text.length() : end));
            start = end == 0 ? text.length() : end;
        }
        return lines;
    }

    /** The name that the line sets, in lower case; empty for comments, blank lines and includes. */
    public static Optional<String> nameIn(String line) {
        return ConfigLine.parse(line).filter(setting -> !setting.isInclude()).map(ConfigLine::name);
    }

    /** The value that a line with a name gives it, without quotes. */
    public static String valueIn(String line) {
        return ConfigLine.parse(line).map(ConfigLine::value).orElse("");
    }

    /** The names that the text sets, in its order; included files are not looked into. */
    public static List<String> namesIn(String text) {
        return lines(text).stream().flatMap(line -> nameIn(line).stream()).toList();
    }

    /** The same text, to be read from another directory: relative includes become absolute. */
    public static String movedFrom(String directory, String text) {
        StringBuilder moved = new StringBuilder();
        lines(text).forEach(line -> moved.append(moveInclude(directory, line)));
        return moved.toString();
    }

    private static String moveInclude(String directory, String line) {
        return ConfigLine.parse(line)
                .filter(ConfigLine::isRelativeInclude)
                .map(found -> line.substring(0, found.start())
                        + quoted(directory + "/" + found.value())
                        + line.substring(found.end()))
                .orElse(line);
    }
}
