package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A raw pg_hba.conf or pg_ident.conf, line by line, so that each line means the same on every node: without comments, and with the names from
 * other files in the place of those files. Reads words as PostgreSQL does (src/backend/libpq/hba.c, next_token).
 */
public final class HbaLines {
    private static final String BLANKS = " \t\r";

    /** PostgreSQL's own limit. */
    private static final int DEEPEST = 10;

    private final List<Line> lines = new ArrayList<>();

    private HbaLines() {}

    /** @param text raw, with one blank between its words; empty when it names a list that nobody is in, and so fits nobody */
    public record Line(Path file, int number, String text) {
        public String place() {
            return file + ":" + number;
        }

        /** Only the server's own machine comes that way. */
        public boolean isOfSocket() {
            return text.startsWith("local ");
        }
    }

    /**
     * Nothing of a file that is not there.
     *
     * @throws IOException when a file cannot be read; the message names it
     */
    public static List<Line> of(Path file) throws IOException {
        HbaLines read = new HbaLines();
        if (Files.exists(file)) {
            read.add(file, 0);
        }
        return List.copyOf(read.lines);
    }

    private void add(Path file, int depth) throws IOException {
        StringBuilder line = new StringBuilder();
        int number = 0;
        int first = 1;
        for (String piece : ConfigText.lines(RawText.read(file))) {
            number++;
            String part = piece.replaceAll("[\\r\\n]+$", "");
            boolean goesOn = part.endsWith("\\");
            line.append(part, 0, part.length() - (goesOn ? 1 : 0));
            if (!goesOn) {
                add(new Line(file, first, line.toString()), depth);
                line.setLength(0);
                first = number + 1;
            }
        }
        add(new Line(file, first, line.toString()), depth);
    }

    private void add(Line written, int depth) throws IOException {
        List<String> fields = fields(written, depth);
        if (fields.size() == 2 && HbaIncludes.INCLUDING.contains(fields.get(0))) {
            Path included = beside(written, fields.get(1));
            if (Files.exists(included) || !fields.get(0).equals("include_if_exists")) {
                for (Path each : ConfigTree.filesOf(included, fields.get(0))) {
                    add(readable(written, each, depth), depth + 1);
                }
            }
        } else if (!fields.isEmpty()) {
            lines.add(new Line(written.file(), written.number(), fields.contains("") ? "" : String.join(" ", fields)));
        }
    }

    /** Each is a list of words with commas between them. */
    private static List<String> fields(Line line, int depth) throws IOException {
        String text = line.text();
        List<String> fields = new ArrayList<>();
        boolean isListed = false;
        int at = 0;
        while (at < text.length() && text.charAt(at) != '#') {
            if (BLANKS.indexOf(text.charAt(at)) >= 0 || text.charAt(at) == ',') {
                at++;
                continue;
            }
            int end = endOfWord(text, at);
            String word = named(line, text.substring(at, end), depth);
            if (isListed) {
                fields.set(fields.size() - 1, listed(fields.get(fields.size() - 1), word));
            } else {
                fields.add(word);
            }
            isListed = end < text.length() && text.charAt(end) == ',';
            at = end;
        }
        return fields;
    }

    /** Nobody is in some lists. */
    private static String listed(String before, String word) {
        return before + (before.isEmpty() || word.isEmpty() ? "" : ",") + word;
    }

    private static int endOfWord(String text, int start) {
        boolean isQuoted = false;
        int at = start;
        while (at < text.length() && (isQuoted || (BLANKS + ",#").indexOf(text.charAt(at)) < 0)) {
            isQuoted ^= text.charAt(at) == '"';
            at++;
        }
        return at;
    }

    /** The names in the file that a word with an at sign names; any other word as it is. */
    private static String named(Line line, String word, int depth) throws IOException {
        if (!word.startsWith("@") || word.length() == 1) {
            return word;
        }
        Path file = readable(line, beside(line, word.substring(1)), depth);
        List<String> names = new ArrayList<>();
        for (String each : ConfigText.lines(RawText.read(file))) {
            names.addAll(fields(new Line(file, line.number(), each.replaceAll("[\\r\\n]+$", "")), depth + 1));
        }
        names.removeIf(String::isEmpty);
        return String.join(",", names);
    }

    private static Path beside(Line line, String word) throws IOException {
        try {
            return line.file().resolveSibling(RawText.readable(HbaIncludes.unquoted(word)));
        } catch (InvalidPathException inThisLocale) {
            throw new IOException(line.place() + " names a file that cannot be found in this locale", inThisLocale);
        }
    }

    private static Path readable(Line line, Path file, int depth) throws IOException {
        if (depth > DEEPEST || !Files.isRegularFile(file) || !Files.isReadable(file)) {
            throw new IOException(line.place() + " names " + file + ", which cannot be read");
        }
        return file;
    }
}
