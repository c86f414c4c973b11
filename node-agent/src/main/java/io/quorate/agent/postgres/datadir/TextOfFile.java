package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.RawText;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Text that PostgreSQL has from its configuration files, such as a value, or a complaint that repeats a word. It has the file's encoding,
 * whatever the database's is, and as text it might not reach the session: so it comes as bytes.
 */
public final class TextOfFile {
    private TextOfFile() {}

    /** An expression of SQL with those bytes. Backslashes are doubled, because the cast takes them for escapes. */
    public static String bytes(String expression) {
        return "encode(replace(" + expression + ", chr(92), repeat(chr(92), 2))::bytea, 'hex')";
    }

    /** What such an expression comes to, for people. */
    public static Optional<String> read(Optional<String> bytes) {
        return bytes.map(hex -> RawText.readable(HexFormat.of().parseHex(hex)));
    }
}
