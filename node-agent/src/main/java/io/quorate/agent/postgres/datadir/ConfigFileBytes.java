package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.RawText;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Retrieves text that PostgreSQL took from its configuration files, such as a value or an error message that quotes a
 * token. The text has the encoding of the file, not that of the database, and might fail encoding conversion, so it is
 * transferred as bytes.
 */
public final class ConfigFileBytes {
    private ConfigFileBytes() {}

    /**
     * Returns an SQL expression that yields the bytes of the given expression in hexadecimal. Backslashes are doubled,
     * because the cast treats them as escapes.
     */
    public static String bytes(String expression) {
        return "encode(replace(" + expression + ", chr(92), repeat(chr(92), 2))::bytea, 'hex')";
    }

    /** Decodes the result of an expression built by {@link #bytes} into displayable text. */
    public static Optional<String> read(Optional<String> bytes) {
        return bytes.map(hex -> RawText.readable(HexFormat.of().parseHex(hex)));
    }
}
