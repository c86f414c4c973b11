package io.quorate.client.output;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Wraps text at word boundaries to fit the terminal. Continuation lines are aligned with the first word of their line.
 *
 * @param columns the width of the terminal; 0 for pipes and files, where lines are not wrapped
 */
public record LineWidth(int columns) {
    public static final LineWidth UNLIMITED = new LineWidth(0);

    private static final Pattern EMPHASIS = Pattern.compile("\u001b\\[[0-9]+m");
    private static final Pattern MARGIN = Pattern.compile("^ *(-> )?");
    private static final Pattern BETWEEN_WORDS = Pattern.compile("(?<=[^ ])(?= )");
    private static final int MIN_COLUMNS = 40;

    /** Returns the text with long lines wrapped. Each line ends with a line feed. */
    public String fit(String lines) {
        return columns < MIN_COLUMNS
                ? lines
                : lines.lines().map(this::wrap).map(line -> line + "\n").collect(Collectors.joining());
    }

    private String wrap(String line) {
        if (length(line) <= columns) {
            return line;
        }
        Matcher margin = MARGIN.matcher(EMPHASIS.matcher(line).replaceAll(""));
        String next = " ".repeat(margin.find() ? margin.end() : 0);
        List<String> broken = new ArrayList<>();
        StringBuilder current = new StringBuilder();
        // The spaces between two words belong to the second word, and are dropped if it starts a new line.
        for (String word : BETWEEN_WORDS.splitAsStream(line).toList()) {
            if (length(current) + length(word) > columns && length(current) > next.length()) {
                broken.add(current.toString());
                current = new StringBuilder(next).append(word.stripLeading());
            } else {
                current.append(word);
            }
        }
        broken.add(current.toString());
        return String.join("\n", broken);
    }

    private static int length(CharSequence text) {
        return EMPHASIS.matcher(text).replaceAll("").length();
    }
}
