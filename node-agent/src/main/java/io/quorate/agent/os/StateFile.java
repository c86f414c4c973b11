package io.quorate.agent.os;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reads a small text file that the agent has written with {@link DurableFiles}. The caller chooses the policy for damaged contents by
 * choosing the method.
 *
 * <p>Under every policy, an I/O error while reading is an {@link IOException}. A file that does not match its checksum is read
 * from its copy, and is damaged if it has none; see {@link Checksums}.
 */
public final class StateFile {
    private StateFile() {}

    /** Converts the text of a file, and throws {@link IllegalArgumentException} with the reason if the text is damaged. */
    @FunctionalInterface
    public interface Parser<T> {
        T parse(String text) throws IOException;
    }

    /**
     * Returns the text of an existing file, for a caller with its own policy. The result is empty if the checksum shows
     * damage. Bytes that are invalid in the charset become replacement characters.
     */
    public static Optional<String> text(Path file, Charset charset) throws IOException {
        return Checksums.read(file).map(bytes -> new String(bytes, charset));
    }

    /**
     * Reads a file that must never be mistaken for a missing one. Returns an empty result only if the file certainly does not exist.
     *
     * @throws DamagedFileException if the file is damaged; the message names the file
     */
    public static <T> Optional<T> failIfDamaged(Path file, Charset charset, Parser<T> parser) throws IOException {
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        byte[] content = Checksums.read(file)
                .orElseThrow(() -> new DamagedFileException(file, "it does not match its checksum"));
        try {
            return Optional.of(parser.parse(
                    charset.newDecoder().decode(ByteBuffer.wrap(content)).toString()));
        } catch (CharacterCodingException e) {
            throw new DamagedFileException(file, "it is not valid " + charset);
        } catch (IllegalArgumentException e) {
            throw new DamagedFileException(file, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Reads a file whose loss is safe. Returns an empty result if the file certainly does not exist or is damaged.
     *
     * @param parser returns an empty result, or throws {@link IllegalArgumentException}, if the text is damaged
     */
    public static <T> Optional<T> ignoreIfDamaged(Path file, Charset charset, Function<String, Optional<T>> parser)
            throws IOException {
        return Files.notExists(file)
                ? Optional.empty()
                : text(file, charset).flatMap(text -> parseOrIgnore(text, parser));
    }

    /**
     * Reads a file with one independent entry per line, and returns the intact entries in order. A file that does not exist has none.
     *
     * @param parser returns an empty result, or throws {@link IllegalArgumentException}, if the line is damaged
     */
    public static <T> List<T> skipDamagedLines(Path file, Charset charset, Function<String, Optional<T>> parser)
            throws IOException {
        String text = Files.notExists(file) ? "" : text(file, charset).orElse("");
        return text.lines()
                .flatMap(line -> parseOrIgnore(line, parser).stream())
                .toList();
    }

    private static <T> Optional<T> parseOrIgnore(String text, Function<String, Optional<T>> parser) {
        try {
            return parser.apply(text);
        } catch (IllegalArgumentException damaged) {
            return Optional.empty();
        }
    }
}
