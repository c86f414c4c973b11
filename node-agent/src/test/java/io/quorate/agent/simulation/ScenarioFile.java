package io.quorate.agent.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A Markdown document for one scenario. It contains a description, the script in the first code block and the trace in
 * the second.
 */
record ScenarioFile(Path path, String text) {
    static final Path DIRECTORY = Path.of("traces");
    private static final String CODE_FENCE = "```\n";
    private static final Pattern CODE_FENCES = Pattern.compile("^```\n?", Pattern.MULTILINE);

    static List<Path> all() throws IOException {
        try (Stream<Path> files = Files.list(DIRECTORY)) {
            return files.filter(file -> file.getFileName().toString().matches("\\d\\d-.+\\.md"))
                    .sorted()
                    .toList();
        }
    }

    static ScenarioFile read(Path path) {
        try {
            return new ScenarioFile(path, Files.readString(path));
        } catch (IOException e) {
            throw new UncheckedIOException("could not read scenario file " + path, e);
        }
    }

    ScenarioScript script() {
        return ScenarioScript.parse(blocks().get(1));
    }

    /** Returns the document with its trace replaced by the given one. */
    String withTrace(String trace) {
        List<String> parts = blocks();
        return String.join(CODE_FENCE, parts.get(0), parts.get(1), parts.get(2), trace, "");
    }

    private List<String> blocks() {
        List<String> parts = List.of(CODE_FENCES.split(text, -1));
        if (parts.size() != 5 || !parts.get(4).isBlank()) {
            throw new IllegalArgumentException(
                    path + " has " + parts.size() + " parts: expected text, a script, text, and finally a trace");
        }
        return parts;
    }
}
