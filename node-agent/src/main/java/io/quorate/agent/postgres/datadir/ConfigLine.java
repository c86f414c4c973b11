package io.quorate.agent.postgres.datadir;

import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A line of a raw configuration file that sets a parameter or includes a file, parsed like PostgreSQL's scanner does
 * (src/backend/utils/misc/guc-file.l). Every non-ASCII byte counts as a letter, and a carriage return as whitespace.
 *
 * @param name the name in lower case
 * @param value the value without quotes and escapes; also empty if there is none
 * @param start the index in the line at which the value, including its quotes, starts
 * @param end the index after the value
 */
public record ConfigLine(String name, String value, int start, int end) {
    private static final String WORD = "[A-Za-z_\\x80-\\xFF][A-Za-z_0-9\\x80-\\xFF]*";
    private static final Pattern BEGINNING =
            Pattern.compile("[ \\t\\r]*(" + WORD + "(?:\\." + WORD + ")?)[ \\t\\r]*=?[ \\t\\r]*");
    private static final Pattern UNQUOTED = Pattern.compile("[^ \\t\\r\\n#'=]*");
    private static final Set<String> INCLUDING = Set.of("include", "include_dir", "include_if_exists");
    private static final Pattern OCTAL = Pattern.compile("[0-7]{1,3}");
    private static final String ESCAPES = "bfnrt";
    private static final String ESCAPED = "\b\f\n\r\t";

    /** Parses a line. Returns empty for comments, blank lines, and lines that PostgreSQL also rejects. */
    public static Optional<ConfigLine> parse(String line) {
        // Nearly all lines of a default postgresql.conf are comments, and the agent reads such files every few seconds.
        if (line.isBlank() || line.stripLeading().startsWith("#")) {
            return Optional.empty();
        }
        Matcher beginning = BEGINNING.matcher(line);
        if (!beginning.lookingAt()) {
            return Optional.empty();
        }
        String name = beginning.group(1).toLowerCase(Locale.ROOT);
        int start = beginning.end();
        if (line.startsWith("'", start)) {
            StringBuilder value = new StringBuilder();
            int end = unquote(line, start, value);
            return Optional.of(new ConfigLine(name, value.toString(), start, end));
        }
        Matcher value = UNQUOTED.matcher(line).region(start, line.length());
        int end = value.lookingAt() ? value.end() : start;
        return Optional.of(new ConfigLine(name, line.substring(start, end), start, end));
    }

    /** Appends the quoted text that begins at {@code start} to {@code value}, and returns the index after it. */
    private static int unquote(String line, int start, StringBuilder value) {
        int at = start + 1;
        while (at < line.length()) {
            char next = line.charAt(at);
            if (next == '\\') {
                at = unescape(line, at + 1, value);
            } else if (next != '\'') {
                value.append(next);
                at++;
            } else if (line.startsWith("''", at)) {
                value.append(next);
                at += 2;
            } else {
                return at + 1;
            }
        }
        return at;
    }

    private static int unescape(String line, int at, StringBuilder value) {
        Matcher octal = OCTAL.matcher(line).region(Math.min(at, line.length()), line.length());
        if (octal.lookingAt()) {
            value.append((char) (Integer.parseInt(octal.group(), 8) & 0xFF));
            return octal.end();
        }
        if (at < line.length()) {
            int escape = ESCAPES.indexOf(line.charAt(at));
            value.append(escape < 0 ? line.charAt(at) : ESCAPED.charAt(escape));
        }
        return at + 1;
    }

    public boolean isInclude() {
        return INCLUDING.contains(name);
    }

    /**
     * Returns true if the line includes a path that is relative to the file's location. PostgreSQL rejects a blank
     * path.
     */
    public boolean isRelativeInclude() {
        return isInclude() && !value.isBlank() && !value.startsWith("/") && !value.contains("\n");
    }
}
