package io.quorate.deploy.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The lines that were appended to an agent log after a given point.
 *
 * @param linesBefore the number of lines in the log at that point
 */
public record AgentLog(Path file, int linesBefore) {
    private static final String RUNS = ": agent started";

    /** Returns a view of the lines that the node's agent logs from now on. */
    public static AgentLog of(Path node) {
        Path file = node.resolve("log/agent.log");
        return new AgentLog(file, lines(file).size());
    }

    public List<String> since() {
        List<String> lines = lines(file);
        return lines.subList(Math.min(linesBefore, lines.size()), lines.size());
    }

    public boolean contains(String text) {
        return since().stream().anyMatch(line -> line.contains(text));
    }

    public boolean isRunning() {
        return contains(RUNS);
    }

    /** Returns the time from the exit of one agent until the next one is running. */
    public Optional<Duration> startUp() {
        Optional<Instant> end = timeOf("supervisor: the agent exited");
        Optional<Instant> start = timeOf(RUNS);
        return end.isPresent() && start.isPresent()
                ? Optional.of(Duration.between(end.get(), start.get()))
                : Optional.empty();
    }

    /** Returns the timestamp of the first line that contains the text. */
    public Optional<Instant> timeOf(String text) {
        return since().stream()
                .filter(line -> line.contains(text))
                .findFirst()
                .map(line -> Instant.parse(line.substring(0, line.indexOf(' '))));
    }

    private static List<String> lines(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }
}
