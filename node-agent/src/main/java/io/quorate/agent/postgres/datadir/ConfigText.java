package io.quorate.agent.postgres.datadir;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Implements the parts of the PostgreSQL configuration file syntax (manual, section 20.1.2) that the agent needs. Input
 * is raw text: see {@link io.quorate.agent.os.RawText}.
 */
public final class ConfigText {
    private ConfigText() {}

    /** Formats a {@code name = 'value'} line, escaping special characters in the value. */
    public static String setting(String name, String value) {
        return name + " = " + quoted(value) + "\n";
    }

    public static String quoted(String value) {
        if (value.indexOf('\n') >= 0 || value.indexOf('\r') >= 0) {
            throw new IllegalArgumentException("a parameter value must not contain a line break");
        }
        return "'" + value.replace("\\", "\\\\").replace("'", "''") + "'";
    }

    /**
     * Splits text into lines that keep their terminators, so that they concatenate to the original. Only a line feed
     * ends a line.
     */
    public static List<String> lines(String text) {
        List<String> lines = new ArrayList<>();
        for (int start = 0; start < text.length(); ) {
            int end = text.indexOf('\n', start) + 1;
            lines.add(text.substring(start, end == 0 ? text.length() : end));
            start = end == 0 ? text.length() : end;
        }
        return lines;
    }

    /**
     * Returns the lower-case name of the parameter that the line sets, or empty for comments, blank lines and includes.
     */
    public static Optional<String> nameIn(String line) {
        return ConfigLine.parse(line).filter(setting -> !setting.isInclude()).map(ConfigLine::name);
    }

    /** Returns the unquoted value that the line assigns. */
    public static String valueIn(String line) {
        return ConfigLine.parse(line).map(ConfigLine::value).orElse("");
    }

    /** Returns the names of the parameters that the text sets, in order. Included files are not read. */
    public static List<String> namesIn(String text) {
        return lines(text).stream().flatMap(line -> nameIn(line).stream()).toList();
    }

    /** Rewrites relative includes as absolute paths, so that the text can be read from another directory. */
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
