package io.quorate.chaos.history;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the subset of EDN (github.com/edn-format/edn) that a history needs. Rejects everything else, even input that
 * Clojure's own reader accepts.
 */
final class EdnReader {
    private static final Pattern WHITESPACE = Pattern.compile("[\\s,]*");
    private static final Pattern STRING = Pattern.compile("\"(?:[^\"\\\\]|\\\\[trn\\\\\"])*+\"");
    private static final Pattern ESCAPE = Pattern.compile("\\\\(.)");
    private static final Pattern INTEGER = Pattern.compile("-?(?:0|[1-9][0-9]*)");
    /** Matches a symbol without a namespace. */
    private static final Pattern SYMBOL =
            Pattern.compile("(?:[a-zA-Z*!_?$%&=<>]|[-+.](?![0-9]))[a-zA-Z0-9.*+!_?$%&=<>:#-]*");

    private static final Pattern END = Pattern.compile("(?=[\\s,\\[\\]{}\"]|$)");

    private final Matcher text;
    private int at;

    private EdnReader(String text) {
        this.text = Pattern.compile("").matcher(text);
    }

    /** Parses text that contains exactly one value: a map, a list, a string, a long, a boolean, null or a keyword. */
    static @Nullable Object read(String text) {
        EdnReader reader = new EdnReader(text);
        Object value = reader.value();
        reader.take(WHITESPACE);
        if (reader.at < text.length()) {
            throw reader.syntaxError("more than one value");
        }
        return value;
    }

    private @Nullable Object value() {
        take(WHITESPACE);
        if (isTaken("{")) {
            return map();
        }
        if (isTaken("[")) {
            return list("]");
        }
        String string = take(STRING);
        if (string != null) {
            return ESCAPE.matcher(string.substring(1, string.length() - 1))
                    .replaceAll(escape -> Matcher.quoteReplacement(plain(escape.group(1))));
        }
        String number = take(INTEGER);
        return number == null ? name() : Long.valueOf(requireDelimiter(number));
    }

    private static String plain(String escape) {
        return switch (escape) {
            case "t" -> "\t";
            case "r" -> "\r";
            case "n" -> "\n";
            default -> escape;
        };
    }

    private Map<Object, @Nullable Object> map() {
        List<@Nullable Object> entries = list("}");
        Map<Object, @Nullable Object> map = new LinkedHashMap<>();
        for (int i = 0; i < entries.size(); i += 2) {
            Object key = entries.get(i);
            if (key == null || i + 1 == entries.size() || map.containsKey(key)) {
                throw syntaxError("a key without a value, or a duplicate key");
            }
            map.put(key, entries.get(i + 1));
        }
        return map;
    }

    private List<@Nullable Object> list(String end) {
        List<@Nullable Object> list = new ArrayList<>();
        take(WHITESPACE);
        while (!isTaken(end)) {
            list.add(value());
            take(WHITESPACE);
        }
        return list;
    }

    private @Nullable Object name() {
        boolean isKeyword = isTaken(":");
        String symbol = take(SYMBOL);
        if (symbol == null) {
            throw syntaxError("no value");
        }
        requireDelimiter(symbol);
        if (isKeyword) {
            return new Keyword(symbol);
        }
        return switch (symbol) {
            case "nil" -> null;
            case "true" -> true;
            case "false" -> false;
            default -> throw syntaxError("a symbol, which is not allowed in a history");
        };
    }

    private String requireDelimiter(String taken) {
        if (take(END) == null) {
            throw syntaxError("missing delimiter after '" + taken + "'");
        }
        return taken;
    }

    private boolean isTaken(String one) {
        return take(Pattern.compile(one, Pattern.LITERAL)) != null;
    }

    private @Nullable String take(Pattern pattern) {
        text.usePattern(pattern).region(at, text.regionEnd());
        if (!text.lookingAt()) {
            return null;
        }
        at = text.end();
        return text.group();
    }

    private IllegalArgumentException syntaxError(String what) {
        return new IllegalArgumentException(what + " at " + at + " of " + text);
    }
}
