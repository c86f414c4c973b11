package io.quorate.agent.feature.adoption.importer;

import io.quorate.agent.config.ConfigException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the {@code name = value} lines of {@code repmgr.conf}, where the value is single-quoted or unquoted. Old
 * versions of repmgr accepted unquoted values with spaces, and such files are still in use.
 */
final class RepmgrText {
    private static final Pattern LINE = Pattern.compile("([A-Za-z_][A-Za-z0-9_.]*)\\s*=?\\s*(.*)");
    private static final char QUOTE = '\'';
    private static final char BACKSLASH = '\\';
    private static final char COMMENT = '#';
    /**
     * The letters that form an escape sequence after a backslash. The next constant has the corresponding characters.
     */
    private static final String ESCAPED = "bfnrt";

    private static final String UNESCAPED = "\b\f\n\r\t";
    private static final int OCTAL = 8;
    private static final int MAX_DIGITS = 3;
    private static final int MAX_PROBLEMS = 20;

    private RepmgrText() {}

    /** Parses the file. If a name appears twice, the last value applies. */
    static Entries read(ImportSource file) throws ConfigException {
        Map<String, Entry> entries = new LinkedHashMap<>();
        List<String> problems = new ArrayList<>();
        int number = 0;
        for (String each : file.text().split("\n", -1)) {
            number++;
            String line = each.strip();
            if (line.isEmpty() || line.charAt(0) == COMMENT) {
                continue;
            }
            Matcher matcher = LINE.matcher(line);
            if (!matcher.matches()) {
                problems.add(file.source() + ":" + number + ": syntax error: expected NAME = 'VALUE'");
                continue;
            }
            String name = matcher.group(1);
            Optional<String> value = value(matcher.group(2));
            Entry entry = new Entry(file.source(), number, name, value.orElse(""));
            if (value.isPresent()) {
                entries.put(name, entry);
            } else {
                // Do not include the value in the message, because conninfo may contain a password.
                problems.add(entry.message(
                        "mismatched quotes: expected 'VALUE' on one line, with '' for a quote inside the value"));
            }
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems.subList(0, Math.min(problems.size(), MAX_PROBLEMS)));
        }
        return new Entries(entries);
    }

    /** Parses a value. Returns empty if a quoted value is unterminated or is followed by other text. */
    private static Optional<String> value(String text) {
        if (text.isEmpty() || text.charAt(0) != QUOTE) {
            int comment = text.indexOf(COMMENT);
            return Optional.of((comment < 0 ? text : text.substring(0, comment)).strip());
        }
        StringBuilder value = new StringBuilder();
        int i = 1;
        while (i < text.length()) {
            char character = text.charAt(i);
            boolean isDoubled = character == QUOTE && text.startsWith("''", i);
            if (character == QUOTE && !isDoubled) {
                String rest = text.substring(i + 1).strip();
                return rest.isEmpty() || rest.charAt(0) == COMMENT ? Optional.of(value.toString()) : Optional.empty();
            }
            if (character == BACKSLASH) {
                i = escape(text, i + 1, value);
            } else {
                value.append(character);
                i += isDoubled ? 2 : 1;
            }
        }
        return Optional.empty();
    }

    /** Appends the character of an escape sequence, and returns the index after the sequence. */
    private static int escape(String text, int start, StringBuilder value) {
        int end = start;
        while (end < text.length() && end < start + MAX_DIGITS && Character.digit(text.charAt(end), OCTAL) >= 0) {
            end++;
        }
        if (end > start) {
            value.append((char) Integer.parseInt(text.substring(start, end), OCTAL));
            return end;
        }
        if (start < text.length()) {
            int known = ESCAPED.indexOf(text.charAt(start));
            value.append(known < 0 ? text.charAt(start) : UNESCAPED.charAt(known));
        }
        return start + 1;
    }
}
