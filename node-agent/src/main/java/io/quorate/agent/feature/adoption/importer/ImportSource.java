package io.quorate.agent.feature.adoption.importer;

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
 * The content of a Patroni or repmgr configuration file.
 *
 * @param source the name of the file in messages
 */
public record ImportSource(String source, String text) {
    /** The maximum file size. Real files have only a few kilobytes. */
    static final int MAX_BYTES = 1 << 20;

    private static final char BYTE_ORDER_MARK = '\uFEFF';
    /** Matches a first line that is not YAML: a name followed by {@code =} or directly by a value. */
    private static final Pattern ASSIGNMENT = Pattern.compile("[A-Za-z_][A-Za-z0-9_.]*(\\s*=|\\s+['A-Za-z0-9/]).*");

    /** Reads a file, which may also be a pipe such as {@code /dev/stdin}. */
    public static ImportSource read(Path file) throws ConfigException {
        if (Files.isDirectory(file)) {
            throw new ConfigException(List.of(file + ": path is a directory: expected a file"));
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new ConfigException(List.of(file + ": file is larger than " + MAX_BYTES
                        + " bytes: expected a Patroni or repmgr configuration file, which is much smaller"));
            }
            return of(file, bytes);
        } catch (NoSuchFileException e) {
            throw new ConfigException(List.of(file + ": file does not exist"));
        } catch (IOException e) {
            throw new ConfigException(List.of(file + ": could not read file: " + e));
        }
    }

    private static ImportSource of(Path file, byte[] bytes) throws ConfigException {
        String text = YamlText.of(file, new String(bytes, StandardCharsets.ISO_8859_1));
        return new ImportSource(file.toString(), text.indexOf(BYTE_ORDER_MARK) == 0 ? text.substring(1) : text);
    }

    /** Returns true if the file uses repmgr's assignment syntax instead of YAML. */
    boolean isAssignments() {
        return text.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .findFirst()
                .filter(line -> ASSIGNMENT.matcher(line).matches())
                .isPresent();
    }

    /** Returns an entry without a line number, for a remark or problem that concerns the whole file. */
    Entry fileEntry(String name) {
        return new Entry(source, 0, name, "");
    }
}
