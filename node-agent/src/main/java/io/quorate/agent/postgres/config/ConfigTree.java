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

/** A configuration file of the user's and all that it includes, in the order in which PostgreSQL reads them. */
public final class ConfigTree {
    /** PostgreSQL's own limit. */
    private static final int DEEPEST = 10;

    private static final ConfigLine NOTHING = new ConfigLine("", "", 0, 0);

    private final List<Line> lines = new ArrayList<>();

    private ConfigTree() {}

    /** @param file in which it stands */
    public record Line(Path file, int number, ConfigLine content) {
        /** What it includes and PostgreSQL does not start without, if it is not there. */
        public Optional<Path> missing() {
            return content.name().equals("include_if_exists")
                    ? Optional.empty()
                    : included().filter(Files::notExists);
        }

        /** The file or directory that it includes; empty when it includes none, or one whose name is not text in UTF-8. */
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

    /** Nothing of a file that is not there, or may not be read: PostgreSQL says so, if it is a mistake. */
    public static List<Line> linesOf(Path file) throws IOException {
        ConfigTree tree = new ConfigTree();
        tree.add(file, 0);
        return List.copyOf(tree.lines);
    }

    /** The raw text of a file, with what it includes in the place of the lines that include it. */
    static String whole(Path file) throws IOException {
        StringBuilder text = new StringBuilder();
        append(file, 0, text);
        return text.toString();
    }

    private static void append(Path file, int depth, StringBuilder text) throws IOException {
        for (String line : ConfigText.lines(RawText.read(file))) {
            Line read = new Line(file, 0, ConfigLine.parse(line).orElse(NOTHING));
            Optional<Path> named = read.included();
            if (named.isEmpty() || read.missing().isPresent() || depth == DEEPEST) {
                // PostgreSQL says what is wrong with it.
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
        if (depth > DEEPEST || !Files.isRegularFile(file) || !Files.isReadable(file)) {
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

    /** @param how the word that includes it: a directory stands for some of its files */
    static List<Path> filesOf(Path included, String how) throws IOException {
        if (!how.equals("include_dir")) {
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
