package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.common.HbaTokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Normalizes a raw pg_hba.conf or pg_ident.conf into lines that have the same meaning on every node. Comments are
 * removed, and references to other files are replaced by their content.
 */
public final class HbaLines {
    /** The maximum include depth, which is PostgreSQL's own limit. */
    private static final int MAX_INCLUDE_DEPTH = 10;

    private final List<Line> lines = new ArrayList<>();

    private HbaLines() {}

    /**
     * One normalized line.
     *
     * @param text the raw text with one space between fields; empty if the line refers to an empty list and therefore
     *     matches nothing
     */
    public record Line(Path file, int number, String text) {
        public String location() {
            return file + ":" + number;
        }

        /** Returns true for a rule for Unix-domain sockets, which only clients on the server's own machine can use. */
        public boolean isLocalRule() {
            return HbaLines.isLocalRule(text);
        }
    }

    /** Returns true if the text of a pg_hba.conf rule has the type {@code local}. */
    public static boolean isLocalRule(String text) {
        return text.matches("(?s)\\s*local\\s.*");
    }

    /**
     * Reads the lines of a file. A missing file has no lines.
     *
     * @throws IOException if a file cannot be read; the message names the file
     */
    public static List<Line> of(Path file) throws IOException {
        HbaLines read = new HbaLines();
        if (Files.exists(file)) {
            read.add(file, 0);
        }
        return List.copyOf(read.lines);
    }

    /** Returns the rules of a file from another host, or empty if they refer to further files. */
    public static Optional<List<String>> selfContained(String text) {
        List<List<String>> rules = text.replaceAll("\\\\\r?\n", "")
                .lines()
                .map(HbaTokens::fields)
                .filter(fields -> !fields.isEmpty())
                .toList();
        boolean hasReferences = rules.stream()
                .anyMatch(fields -> HbaIncludes.INCLUDE_DIRECTIVES.contains(fields.get(0))
                        || fields.stream()
                                .flatMap(field -> HbaTokens.tokens(field).stream())
                                .anyMatch(token -> token.startsWith("@")));
        return hasReferences
                ? Optional.empty()
                : Optional.of(
                        rules.stream().map(fields -> String.join(" ", fields)).toList());
    }

    private void add(Path file, int depth) throws IOException {
        StringBuilder line = new StringBuilder();
        int number = 0;
        int first = 1;
        for (String piece : ConfigText.lines(RawText.read(file))) {
            number++;
            String part = piece.replaceAll("[\\r\\n]+$", "");
            boolean isContinued = part.endsWith("\\");
            line.append(part, 0, part.length() - (isContinued ? 1 : 0));
            if (!isContinued) {
                add(new Line(file, first, line.toString()), depth);
                line.setLength(0);
                first = number + 1;
            }
        }
        add(new Line(file, first, line.toString()), depth);
    }

    private void add(Line written, int depth) throws IOException {
        List<String> fields = fields(written, depth);
        if (fields.size() == 2 && HbaIncludes.INCLUDE_DIRECTIVES.contains(fields.get(0))) {
            Path included = resolveRelative(written, fields.get(1));
            if (Files.exists(included) || !fields.get(0).equals("include_if_exists")) {
                for (Path each : ConfigTree.filesOf(included, fields.get(0))) {
                    add(readable(written, each, depth), depth + 1);
                }
            }
        } else if (!fields.isEmpty()) {
            lines.add(new Line(written.file(), written.number(), fields.contains("") ? "" : String.join(" ", fields)));
        }
    }

    /** Splits a line into fields. Each field is a comma-separated list of tokens. */
    private static List<String> fields(Line line, int depth) throws IOException {
        List<String> fields = new ArrayList<>();
        for (String field : HbaTokens.fields(line.text())) {
            List<String> names = new ArrayList<>();
            for (String token : HbaTokens.tokens(field)) {
                names.add(expandFileReference(line, token, depth));
            }
            names.removeIf(String::isEmpty);
            fields.add(String.join(",", names));
        }
        return fields;
    }

    /**
     * Expands a token that starts with an at sign to the names in the file that it refers to. Any other token is
     * returned unchanged.
     */
    private static String expandFileReference(Line line, String token, int depth) throws IOException {
        if (!token.startsWith("@") || token.length() == 1) {
            return token;
        }
        Path file = readable(line, resolveRelative(line, token.substring(1)), depth);
        List<String> names = new ArrayList<>();
        for (String each : ConfigText.lines(RawText.read(file))) {
            names.addAll(fields(new Line(file, line.number(), each.replaceAll("[\\r\\n]+$", "")), depth + 1));
        }
        names.removeIf(String::isEmpty);
        return String.join(",", names);
    }

    private static Path resolveRelative(Line line, String token) throws IOException {
        try {
            return line.file().resolveSibling(RawText.readable(HbaTokens.unquoted(token)));
        } catch (InvalidPathException inThisLocale) {
            throw new IOException(
                    line.location() + " refers to a file whose name is not valid in this locale", inThisLocale);
        }
    }

    private static Path readable(Line line, Path file, int depth) throws IOException {
        if (depth > MAX_INCLUDE_DEPTH || !Files.isRegularFile(file) || !Files.isReadable(file)) {
            throw new IOException(line.location() + " refers to " + file + ", which could not be read");
        }
        return file;
    }
}
