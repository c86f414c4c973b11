package io.quorate.client.pool;

import io.quorate.client.Endpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Rewrites the text of a file that pgbouncer.ini includes (see "Section [databases]" in the PgBouncer manual). Only the
 * host and port of each database are changed, and everything else is preserved. This class has no side effects. Error
 * messages never quote a value, because the file can contain passwords.
 */
final class DatabasesText {
    private static final String INITIAL_CONTENT = """
            ; clusterctl follow keeps host and port of every database in this file at the primary. All else is yours to change.
            [databases]
            * =
            """;

    /** The UTF-8 byte order mark, decoded as Latin-1. PgBouncer cannot parse it, so it is removed. */
    private static final String BYTE_ORDER_MARK = "\u00ef\u00bb\u00bf";

    private static final Pattern SECTION = Pattern.compile("\\[([^\\]]*)].*");
    private static final Pattern DATABASE =
            Pattern.compile("([A-Za-z0-9_.*-]+|'(?:[^']++|'')++')[ \\t]*=(.*)", Pattern.DOTALL);
    private static final Pattern PAIR =
            Pattern.compile("\\G[ \\t]*([a-z_]+)[ \\t]*=[ \\t]*('(?:[^']++|'')*+'|[^' \\t][^ \\t]*)");

    private DatabasesText() {}

    /**
     * Returns the text with every database pointed at the primary.
     *
     * @param text the file content, with one character for each byte; empty content is replaced by a wildcard entry for
     *     all databases
     * @throws IOException if a line cannot be parsed; the message gives the line number and the expected format
     */
    static String pointedAt(String text, Endpoint primary) throws IOException {
        String plain = text.startsWith(BYTE_ORDER_MARK) ? text.substring(BYTE_ORDER_MARK.length()) : text;
        List<String> lines = new ArrayList<>();
        boolean isInDatabases = true;
        boolean hasDatabase = false;
        for (String line : (plain.isBlank() ? INITIAL_CONTENT : plain).split("\n", -1)) {
            String content = line.strip();
            Matcher section = SECTION.matcher(content);
            if (content.contains("\r") || content.contains("\0")) {
                throw syntaxError(
                        lines.size(),
                        "contains a carriage return or a NUL character",
                        "ASCII or UTF-8 text with line feeds");
            } else if (section.matches()) {
                isInDatabases = section.group(1).equals("databases");
                lines.add(line);
            } else if (!isInDatabases || content.isEmpty() || ";#%".indexOf(content.charAt(0)) >= 0) {
                lines.add(line);
            } else {
                lines.add(database(content, primary, lines.size()) + (line.endsWith("\r") ? "\r" : ""));
                hasDatabase = true;
            }
        }
        if (!hasDatabase) {
            throw new IOException("the file defines no database: expected lines such as 'app = pool_size=20' below"
                    + " [databases], or an empty file for all databases");
        }
        return String.join("\n", lines);
    }

    /** Returns the addresses that {@link #pointedAt} has written to the text, each as host and port with a space between them. */
    static Set<String> targets(String text) {
        return Pattern.compile("(?m)^[^;#\\n]+ = host=(\\S+) port=(\\d+)")
                .matcher(text)
                .results()
                .map(match -> match.group(1) + " " + match.group(2))
                .collect(Collectors.toSet());
    }

    private static String database(String content, Endpoint primary, int index) throws IOException {
        Matcher database = DATABASE.matcher(content);
        if (!database.matches()) {
            throw syntaxError(
                    index,
                    "does not define a database",
                    "NAME = KEY=VALUE ..., a [section], or a comment that starts with ;");
        }
        StringBuilder line =
                new StringBuilder(database.group(1) + " = host=" + primary.host() + " port=" + primary.port());
        Matcher pair = PAIR.matcher(database.group(2));
        int end = 0;
        while (pair.find()) {
            if (!pair.group(1).equals("host") && !pair.group(1).equals("port")) {
                line.append(' ').append(pair.group(1)).append('=').append(pair.group(2));
            } else if (pair.group(2).contains("=")) {
                // The separator before the next key is not a real space, so that key would be dropped together with
                // this value.
                break;
            }
            end = pair.end();
        }
        if (end < database.group(2).length()) {
            throw syntaxError(
                    index,
                    "(database " + database.group(1) + ") has a syntax error at character "
                            + (database.start(2) + end + 1),
                    "KEY=VALUE or KEY='VALUE' pairs separated by spaces, without a trailing comment");
        }
        return line.toString();
    }

    private static IOException syntaxError(int index, String what, String expected) {
        return new IOException("line " + (index + 1) + " " + what + ": expected " + expected);
    }
}
