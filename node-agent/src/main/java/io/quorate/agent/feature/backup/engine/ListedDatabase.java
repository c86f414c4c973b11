package io.quorate.agent.feature.backup.engine;

import io.quorate.agent.os.RawText;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;

/**
 * Describes a row of {@code pg_database}. A name is stored in the encoding of the database from which it was created and need not be valid in any
 * other, so it is handled as bytes.
 *
 * @param hexName the bytes of the name in hexadecimal
 */
record ListedDatabase(long oid, String hexName, String encoding, boolean acceptsConnections) {
    /**
     * Lists the databases that can contain user data, one ASCII line each. It excludes invalid databases, which are
     * left by an interrupted DROP DATABASE, and template0, which is never changed.
     */
    static final String QUERY =
            "SELECT concat_ws(' ', oid, encode(replace(datname::text, chr(92), repeat(chr(92), 2))::bytea, 'hex'),"
                    + " pg_encoding_to_char(encoding), datallowconn::text) FROM pg_database"
                    + " WHERE datconnlimit <> -2 AND (datallowconn OR datname <> 'template0') ORDER BY datname";

    private static final int BYTE = 0xFF;

    static List<ListedDatabase> parse(List<String> lines) {
        return lines.stream()
                .map(line -> line.split(" ", -1))
                .map(fields ->
                        new ListedDatabase(Long.parseLong(fields[0]), fields[1], fields[2], fields[3].equals("true")))
                .toList();
    }

    /** Returns the name in quotes and on one line, for messages. */
    String quotedName() {
        return '"' + RawText.readable(bytes()).replaceAll("\\p{Cntrl}", "?") + '"';
    }

    /** Returns the connection URI by which a program reaches this database, whatever its name. */
    String uri() {
        return "postgresql:///" + encodedName();
    }

    /** Returns the percent-encoded name, which is valid as a file name, in a URI and in every locale. */
    String encodedName() {
        StringBuilder name = new StringBuilder();
        for (byte each : bytes()) {
            String character = Character.toString(each & BYTE);
            boolean isPlain = character.matches(name.isEmpty() ? "[A-Za-z0-9_-]" : "[A-Za-z0-9_.-]");
            name.append(isPlain ? character : String.format(Locale.ROOT, "%%%02X", each & BYTE));
        }
        return name.toString();
    }

    /** Returns the name with every byte percent-encoded, which is also unique on a file system that ignores case. */
    String fullyEncodedName() {
        return hexName.toUpperCase(Locale.ROOT).replaceAll("..", "%$0");
    }

    private byte[] bytes() {
        return HexFormat.of().parseHex(hexName);
    }
}
