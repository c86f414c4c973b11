package io.quorate.agent.os;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * Handles text in an unknown encoding, such as the files of users and of PostgreSQL. In a raw string, each character
 * represents one byte. Text that the agent only passes on is therefore never rejected or altered, and everything that
 * the agent searches for in such text is ASCII.
 */
public final class RawText {
    /** The largest number of continuation bytes in a UTF-8 character. */
    private static final int MAX_CONTINUATION_BYTES = 3;

    private RawText() {}

    /** Reads the file as a raw string, with one character per byte. */
    public static String read(Path file) throws IOException {
        return new String(SmallFiles.readAllBytes(file), StandardCharsets.ISO_8859_1);
    }

    /** Converts a raw string back to the bytes that it represents. */
    public static byte[] bytes(String raw) {
        return raw.getBytes(StandardCharsets.ISO_8859_1);
    }

    /**
     * Converts ordinary text to the raw string of its UTF-8 encoding. Text from the agent or the cluster is stored as
     * UTF-8 on every node.
     */
    public static String of(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** Decodes a raw string for display. */
    public static String readable(String raw) {
        return readable(bytes(raw));
    }

    /**
     * Decodes bytes for display. Each line is decoded as UTF-8 if it is valid UTF-8, and otherwise as ISO 8859-1, which
     * accepts every byte.
     */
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

    /**
     * Decodes the tail of a longer text for display. The tail may start in the middle of a character, which is then
     * skipped.
     */
    public static String readableEnd(byte[] bytes) {
        int start = 0;
        while (start < bytes.length && start < MAX_CONTINUATION_BYTES && (bytes[start] & 0xC0) == 0x80) {
            start++;
        }
        return readable(Arrays.copyOfRange(bytes, start, bytes.length));
    }

    private static String readable(byte[] bytes, int start, int end) {
        return utf8(bytes, start, end)
                .orElseGet(() -> new String(bytes, start, end - start, StandardCharsets.ISO_8859_1));
    }

    /** Returns true if the bytes of the raw string are valid UTF-8. */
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
        } catch (CharacterCodingException notUtf8) {
            return Optional.empty();
        }
    }
}
