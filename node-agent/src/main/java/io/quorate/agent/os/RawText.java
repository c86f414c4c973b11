package io.quorate.agent.os;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * Text in an encoding that nobody has told, as in files of users and of PostgreSQL: raw, one character stands for each byte. So nothing is
 * refused or changed that the agent only passes on, and all that it looks for in such a text is ASCII.
 */
public final class RawText {
    /** Bytes of a character in UTF-8 after its first. */
    private static final int LONGEST_REST = 3;

    private RawText() {}

    /** The file as it is. */
    public static String read(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1);
    }

    /** What goes into a file for a raw text. */
    public static byte[] bytes(String raw) {
        return raw.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Text of the agent's own, or of the cluster's, as it stands in a file: in UTF-8, on every node. */
    public static String of(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** For people. */
    public static String readable(String raw) {
        return readable(bytes(raw));
    }

    /** Each line is UTF-8 if it can be that; else ISO 8859-1, in which every byte is a character. */
    public static String readable(byte[] bytes) {
        StringBuilder text = new StringBuilder(bytes.length);
        for (int start = 0; start < bytes.length; ) {
            int end = start;
            while (end < bytes.length && bytes[end] != '\n') {
                end++;
            }
            end = Math.min(end + 1, bytes.length);
            text.append(readable(bytes, start, end));
            start = end;
        }
        return text.toString();
    }

    /** The same for the end of a longer text, which may begin within a character. */
    public static String readableEnd(byte[] bytes) {
        int start = 0;
        while (start < bytes.length && start < LONGEST_REST && (bytes[start] & 0xC0) == 0x80) {
            start++;
        }
        return readable(Arrays.copyOfRange(bytes, start, bytes.length));
    }

    private static String readable(byte[] bytes, int start, int end) {
        return utf8(bytes, start, end)
                .orElseGet(() -> new String(bytes, start, end - start, StandardCharsets.ISO_8859_1));
    }

    /** Whether a raw text can be one in UTF-8. */
    public static boolean isUtf8(String raw) {
        byte[] bytes = bytes(raw);
        return utf8(bytes, 0, bytes.length).isPresent();
    }

    private static Optional<String> utf8(byte[] bytes, int start, int end) {
        try {
            return Optional.of(StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes, start, end - start))
                    .toString());
        } catch (CharacterCodingException another) {
            return Optional.empty();
        }
    }
}
