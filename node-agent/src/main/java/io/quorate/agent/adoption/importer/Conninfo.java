package io.quorate.agent.adoption.importer;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The host and port of a libpq connection string, such as {@code host=db1 port=5432} or {@code postgresql://db1:5432}.
 * The rest of the string is never reported, because it may contain a password.
 */
record Conninfo(String host, String port) {
    private static final Pattern URI = Pattern.compile(
            "postgres(?:ql)?://(?:[^/?#]*@)?(\\[[^\\]]*]|[^:/?#]*)(?::([0-9]*))?(?:[/?#].*)?", Pattern.DOTALL);
    private static final String DEFAULT_PORT = "5432";

    /** Parses a connection string. Returns empty if it is malformed or names no host that other nodes could reach. */
    static Optional<Conninfo> parse(String text) {
        Matcher uri = URI.matcher(text.strip());
        if (uri.matches()) {
            return of(uri.group(1).replaceAll("[\\[\\]]", ""), uri.group(2));
        }
        return parts(text.strip()).flatMap(parts -> {
            String host = parts.getOrDefault("host", "");
            return of(host.isEmpty() ? parts.getOrDefault("hostaddr", "") : host, parts.get("port"));
        });
    }

    private static Optional<Conninfo> of(String host, @Nullable String port) {
        return host.isEmpty() || host.startsWith("/")
                ? Optional.empty()
                : Optional.of(new Conninfo(host, port == null || port.isEmpty() ? DEFAULT_PORT : port));
    }

    /** Splits a keyword/value connection string, or returns empty if libpq would reject it. */
    private static Optional<Map<String, String>> parts(String text) {
        Map<String, String> parts = new HashMap<>();
        int i = 0;
        while (i < text.length()) {
            int equals = text.indexOf('=', i);
            if (equals < 0) {
                return Optional.empty();
            }
            int start = equals + 1;
            while (start < text.length() && Character.isWhitespace(text.charAt(start))) {
                start++;
            }
            boolean isQuoted = start < text.length() && text.charAt(start) == '\'';
            StringBuilder value = new StringBuilder();
            int end = readValue(text, isQuoted ? start + 1 : start, isQuoted, value);
            if (isQuoted && end >= text.length()) {
                return Optional.empty();
            }
            parts.put(text.substring(i, equals).strip(), value.toString());
            i = isQuoted ? end + 1 : end;
        }
        return Optional.of(parts);
    }

    /**
     * Appends a value to {@code value} and returns the index where it ends, at its closing quote or at whitespace. A
     * backslash escapes the next character.
     */
    private static int readValue(String text, int start, boolean isQuoted, StringBuilder value) {
        int i = start;
        while (i < text.length()) {
            char character = text.charAt(i);
            if (isQuoted ? character == '\'' : Character.isWhitespace(character)) {
                return i;
            }
            if (character == '\\' && i + 1 < text.length()) {
                i++;
            }
            value.append(text.charAt(i));
            i++;
        }
        return i;
    }
}
