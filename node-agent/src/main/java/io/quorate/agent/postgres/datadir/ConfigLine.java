package io.quorate.agent.postgres.datadir;

import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A line of a raw configuration file that sets or includes something, as PostgreSQL's scanner takes it (src/backend/utils/misc/guc-file.l):
 * every byte beyond ASCII is a letter, and a carriage return a blank.
 *
 * @param name in lower case
 * @param value without quotes and escapes; empty also when there is none
 * @param start where the value, with its quotes, begins in the line
 * @param end behind the value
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

    /** Empty for comments and blank lines, and for what PostgreSQL does not take either. */
    public static Optional<ConfigLine> parse(String line) {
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

    /** Returns where the text in quotes that begins there has ended. */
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

    /** Of a place that depends on where the file lies. PostgreSQL refuses a blank one. */
    public boolean isRelativeInclude() {
        return isInclude() && !value.isBlank() && !value.startsWith("/") && !value.contains("\n");
    }
}
