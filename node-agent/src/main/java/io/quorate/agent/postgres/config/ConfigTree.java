package io.quorate.agent.postgres.config;

import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.datadir.ConfigLine;
import io.quorate.agent.postgres.datadir.ConfigText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads a user's configuration file and all files that it includes, in the order in which PostgreSQL reads them. */
public final class ConfigTree {
    /** The maximum include depth, which is PostgreSQL's own limit. */
    private static final int MAX_INCLUDE_DEPTH = 10;

    private static final ConfigLine NOTHING = new ConfigLine("", "", 0, 0);

    private final List<Line> lines = new ArrayList<>();

    private ConfigTree() {}

    /**
     * One line of a configuration file.
     *
     * @param file the file that contains the line
     */
    public record Line(Path file, int number, ConfigLine content) {
        /** Returns the included path if it does not exist and PostgreSQL would refuse to start without it. */
        public Optional<Path> missing() {
            return content.name().equals("include_if_exists")
                    ? Optional.empty()
                    : included().filter(Files::notExists);
        }

        /**
         * Returns the file or directory that this line includes. Returns empty if it includes none, or if the name is
         * not valid UTF-8.
         */
        Optional<Path> included() {
            String name = RawText.readable(content.value());
            if (!content.isInclude()
                    || content.value().isBlank()
                    || !RawText.of(name).equals(content.value())) {
                return Optional.empty();
            }
            try {
                return Optional.of(file.resolveSibling(name));
            } catch (InvalidPathException inThisLocale) {
                return Optional.empty();
            }
        }
    }

    /**
     * Returns the lines of the file and of its includes. A missing or unreadable file contributes no lines; PostgreSQL
     * reports it if it is an error.
     */
    public static List<Line> linesOf(Path file) throws IOException {
        ConfigTree tree = new ConfigTree();
        tree.add(file, 0);
        return List.copyOf(tree.lines);
    }

    /** Returns the raw text of a file, with each include directive replaced by the included content. */
    static String flatten(Path file) throws IOException {
        StringBuilder text = new StringBuilder();
        append(file, 0, text);
        return text.toString();
    }

    private static void append(Path file, int depth, StringBuilder text) throws IOException {
        for (String line : ConfigText.lines(RawText.read(file))) {
            Line read = new Line(file, 0, ConfigLine.parse(line).orElse(NOTHING));
            Optional<Path> named = read.included();
            if (named.isEmpty() || read.missing().isPresent() || depth == MAX_INCLUDE_DEPTH) {
                // Keep the line. If it is an invalid include, PostgreSQL reports the error.
                text.append(ConfigText.movedFrom(RawText.of(String.valueOf(file.getParent())), line));
                continue;
            }
            text.append("# ").append(line.strip()).append('\n');
            for (Path included : Files.exists(named.get()) ? includedBy(read) : List.<Path>of()) {
                append(included, depth + 1, text);
                text.append(text.charAt(text.length() - 1) == '\n' ? "" : "\n");
            }
        }
    }

    private void add(Path file, int depth) throws IOException {
        if (depth > MAX_INCLUDE_DEPTH || !Files.isRegularFile(file) || !Files.isReadable(file)) {
            return;
        }
        int number = 0;
        for (String text : ConfigText.lines(RawText.read(file))) {
            number++;
            Optional<ConfigLine> content = ConfigLine.parse(text);
            if (content.isPresent()) {
                Line line = new Line(file, number, content.get());
                lines.add(line);
                for (Path included : includedBy(line)) {
                    add(included, depth + 1);
                }
            }
        }
    }

    private static List<Path> includedBy(Line line) throws IOException {
        Optional<Path> included = line.included();
        return included.isPresent() ? filesOf(included.get(), line.content().name()) : List.of();
    }

    /**
     * Returns the files that an include directive refers to.
     *
     * @param directive the directive; {@code include_dir} selects the {@code .conf} files in the directory
     */
    static List<Path> filesOf(Path included, String directive) throws IOException {
        if (!directive.equals("include_dir")) {
            return List.of(included);
        }
        if (!Files.isDirectory(included) || !Files.isReadable(included)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(included)) {
            return files.filter(file -> String.valueOf(file.getFileName()).matches("[^.].*\\.conf"))
                    .sorted()
                    .toList();
        }
    }
}
