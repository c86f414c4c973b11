package io.quorate.client.pool;

import io.quorate.client.Endpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The text of a file that pgbouncer.ini includes (its manual, "Section [databases]"). Host and port of each database are ours; all else
 * stays as its owner wrote it. Pure. No message quotes a value: passwords may stand there.
 */
final class DatabasesText {
    private static final String FIRST = """
            ; clusterctl follow keeps host and port of every database in this file at the primary. All else is yours to change.
            [databases]
            * =
            """;

    /** As Latin-1 reads that of UTF-8. PgBouncer cannot read it. */
    private static final String BYTE_ORDER_MARK = "\u00ef\u00bb\u00bf";

    private static final Pattern SECTION = Pattern.compile("\\[([^\\]]*)].*");
    private static final Pattern DATABASE =
            Pattern.compile("([A-Za-z0-9_.*-]+|'(?:[^']++|'')++')[ \\t]*=(.*)", Pattern.DOTALL);
    private static final Pattern PAIR =
            Pattern.compile("\\G[ \\t]*([a-z_]+)[ \\t]*=[ \\t]*('(?:[^']++|'')*+'|[^' \\t][^ \\t]*)");

    private DatabasesText() {}

    /**
     * @param text one character for each byte; an empty one becomes that for all databases
     * @throws IOException with the number of a line that is not understood, and what is allowed
     */
    static String pointedAt(String text, Endpoint primary) throws IOException {
        String plain = text.startsWith(BYTE_ORDER_MARK) ? text.substring(BYTE_ORDER_MARK.length()) : text;
        List<String> lines = new ArrayList<>();
        boolean isInDatabases = true;
        boolean hasDatabase = false;
        for (String line : (plain.isBlank() ? FIRST : plain).split("\n", -1)) {
            String content = line.strip();
            Matcher section = SECTION.matcher(content);
            if (content.contains("\r") || content.contains("\0")) {
                throw wrong(lines.size(), "has a carriage return or a zero in it", "ASCII or UTF-8 with line feeds");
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
            throw new IOException("names no database: allowed are lines such as 'app = pool_size=20' below"
                    + " [databases], or an empty file for all databases");
        }
        return String.join("\n", lines);
    }

    private static String database(String content, Endpoint primary, int index) throws IOException {
        Matcher database = DATABASE.matcher(content);
        if (!database.matches()) {
            throw wrong(index, "names no database", "NAME = KEY=VALUE ..., a [section], or a comment after ;");
        }
        StringBuilder line =
                new StringBuilder(database.group(1) + " = host=" + primary.host() + " port=" + primary.port());
        Matcher pair = PAIR.matcher(database.group(2));
        int end = 0;
        while (pair.find()) {
            if (!pair.group(1).equals("host") && !pair.group(1).equals("port")) {
                line.append(' ').append(pair.group(1)).append('=').append(pair.group(2));
            } else if (pair.group(2).contains("=")) {
                // What looks like a blank before the next key is none: that key would be lost with this value.
                break;
            }
            end = pair.end();
        }
        if (end < database.group(2).length()) {
            throw wrong(
                    index,
                    "of database " + database.group(1) + " is not understood from character "
                            + (database.start(2) + end + 1) + " on",
                    "KEY=VALUE or KEY='VALUE', with blanks between them and no comment behind");
        }
        return line.toString();
    }

    private static IOException wrong(int index, String what, String allowed) {
        return new IOException("line " + (index + 1) + " " + what + ": allowed is " + allowed);
    }
}
