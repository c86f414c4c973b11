package io.quorate.agent.adoption.importer;

import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.YamlText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A file of another program.
 *
 * @param source what it is called in messages
 */
public record ForeignText(String source, String text) {
    /** Such files have some kilobytes. */
    static final int MOST_BYTES = 1 << 20;

    private static final char BYTE_ORDER_MARK = '\uFEFF';
    /** The first line that is none of YAML's: a name, then {@code =} or at once a value. */
    private static final Pattern ASSIGNMENT = Pattern.compile("[A-Za-z_][A-Za-z0-9_.]*(\\s*=|\\s+['A-Za-z0-9/]).*");

    /** Also from a pipe, such as {@code /dev/stdin}. */
    public static ForeignText read(Path file) throws ConfigException {
        if (Files.isDirectory(file)) {
            throw new ConfigException(List.of(file + ": is a directory: allowed is one file"));
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MOST_BYTES + 1);
            if (bytes.length > MOST_BYTES) {
                throw new ConfigException(List.of(file + ": is longer than " + MOST_BYTES
                        + " bytes: allowed is the configuration of Patroni or repmgr, which is much shorter"));
            }
            return of(file, bytes);
        } catch (NoSuchFileException e) {
            throw new ConfigException(List.of(file + ": does not exist"));
        } catch (IOException e) {
            throw new ConfigException(List.of(file + ": cannot be read: " + e));
        }
    }

    private static ForeignText of(Path file, byte[] bytes) throws ConfigException {
        String text = YamlText.of(file, new String(bytes, StandardCharsets.ISO_8859_1));
        return new ForeignText(file.toString(), text.indexOf(BYTE_ORDER_MARK) == 0 ? text.substring(1) : text);
    }

    /** Is it written as repmgr's file is, and not in YAML? */
    boolean isAssignments() {
        return text.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .findFirst()
                .filter(line -> ASSIGNMENT.matcher(line).matches())
                .isPresent();
    }

    /** A remark or problem about the whole. */
    Entry whole(String name) {
        return new Entry(source, 0, name, "");
    }
}
