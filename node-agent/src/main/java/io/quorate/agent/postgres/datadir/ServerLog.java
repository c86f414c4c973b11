package io.quorate.agent.postgres.datadir;

import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.os.RawText;
import io.quorate.common.SecretMask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Reads what PostgreSQL has logged since a {@link Mark}. Earlier lines are never returned, because the file may contain
 * those of other starts or of the server before its adoption. {@link ServerOutput} decides where the server writes.
 */
public final class ServerLog {
    private static final int TAIL = 1500;

    /** How much is read for a tail. Secrets are masked in whole entries, and the logging collector's records are long. */
    private static final int READ_FOR_TAIL = 16 << 10;

    private final ServerFiles files;
    private final ServerLogConfig config;

    public ServerLog(ServerFiles files, ServerLogConfig config) {
        this.files = files;
        this.config = config;
    }

    /** The ends of all files to which the server may write, at one moment. */
    public static final class Mark {
        private final Map<Path, LogPosition> positions = new LinkedHashMap<>();
        private final Map<Path, IOException> failures = new LinkedHashMap<>();
        private final List<Path> outputs;

        private Mark(List<Path> outputs, Optional<Path> collected) {
            this.outputs = outputs;
            for (Path file : Stream.concat(outputs.stream(), collected.stream()).toList()) {
                try {
                    positions.put(file, LogPosition.endOf(file));
                } catch (IOException e) {
                    failures.put(file, e);
                }
            }
        }

        private String textSince(Path file, int maxBytes) throws IOException {
            IOException failure = failures.get(file);
            if (failure != null) {
                throw failure;
            }
            return positions.getOrDefault(file, LogPosition.startOf(file)).textSince(maxBytes);
        }
    }

    /**
     * Records the current end of the log. This never fails, so that an unreadable log cannot prevent a start or a
     * promotion; the failure is reported when the text is needed.
     */
    public Mark mark() {
        Set<Path> outputs = new LinkedHashSet<>();
        config.file().ifPresent(outputs::add);
        outputs.add(files.log());
        // A running server still writes to the file that was configured when it started.
        StandardError.ofServer(files.data())
                .flatMap(StandardError::file)
                .filter(open -> outputs.stream().noneMatch(known -> StandardError.isSameFile(known, open)))
                .ifPresent(outputs::add);
        return new Mark(List.copyOf(outputs), collectorFile().map(Collected::file));
    }

    /** The text that one file has gained. */
    private record Excerpt(Path file, String text) {}

    /** Returns the text since the mark as plain lines, limited to about the last {@code maxBytes} bytes. */
    public String since(Mark mark, int maxBytes) throws IOException {
        Optional<Excerpt> collected = collectedSince(mark, maxBytes);
        return (collected.isPresent() ? collected : outputSince(mark, maxBytes))
                .map(Excerpt::text)
                .orElse("");
    }

    /**
     * Returns the end of the log for a message to the operator. If the logging collector has switched to a file that
     * already existed, the text may predate the mark, so it must not be used for decisions.
     */
    public String describeTailSince(Mark mark) {
        try {
            return collectedSince(mark, READ_FOR_TAIL).map(ServerLog::tail).orElseGet(() -> tailSince(mark));
        } catch (IOException e) {
            return unreadable(e);
        }
    }

    /** Returns the last lines that the server wrote to standard error since the mark, joined into one line. */
    public String tailSince(Mark mark) {
        try {
            return outputSince(mark, READ_FOR_TAIL)
                    .map(ServerLog::tail)
                    .orElseGet(() -> "the server log (" + location() + ") has no new lines that the agent can read");
        } catch (IOException e) {
            return unreadable(e);
        }
    }

    /** Returns where the operator finds the server's messages. */
    public String location() {
        return collectorFile()
                .map(Collected::file)
                .or(() -> StandardError.ofServer(files.data()).flatMap(StandardError::file))
                .map(Path::toString)
                .orElseGet(() -> ServerOutput.describe(files, config));
    }

    private static String unreadable(IOException failure) {
        return "could not read the server log: " + failure.getMessage();
    }

    private static String tail(Excerpt excerpt) {
        // The first entry of a long excerpt may have lost the words that identify a secret.
        String text = SecretMask.text(
                excerpt.text().length() > READ_FOR_TAIL / 4
                        ? excerpt.text().replaceFirst(".*+(?:\\n\\t.*+)*+", "")
                        : excerpt.text());
        int start = text.offsetByCodePoints(0, Math.max(0, text.codePointCount(0, text.length()) - TAIL));
        return "the server log (" + excerpt.file() + ") ends with: "
                + text.substring(start).strip().replace("\n", " | ");
    }

    /** Returns the first output file that has grown. An unreadable file is an error only if no other one has. */
    private static Optional<Excerpt> outputSince(Mark mark, int maxBytes) throws IOException {
        Optional<IOException> failure = Optional.empty();
        for (Path file : mark.outputs) {
            try {
                String text = mark.textSince(file, maxBytes);
                if (!text.isEmpty()) {
                    return Optional.of(new Excerpt(file, text));
                }
            } catch (IOException e) {
                failure = failure.or(() -> Optional.of(e));
            }
        }
        if (failure.isPresent()) {
            throw failure.get();
        }
        return Optional.empty();
    }

    private Optional<Excerpt> collectedSince(Mark mark, int maxBytes) throws IOException {
        Optional<Collected> current = collectorFile();
        if (current.isEmpty()) {
            return Optional.empty();
        }
        String text = mark.textSince(current.get().file(), maxBytes);
        String plain = switch (current.get().destination()) {
            case "csvlog" -> StructuredLog.fromCsv(text);
            case "jsonlog" -> StructuredLog.fromJson(text);
            default -> text;
        };
        return plain.isEmpty()
                ? Optional.empty()
                : Optional.of(new Excerpt(current.get().file(), plain));
    }

    /** A file of the logging collector, with its value of {@code log_destination}. */
    private record Collected(String destination, Path file) {}

    /**
     * Returns the file that PostgreSQL's {@code current_logfiles} names, preferring the plain-text one. After an early
     * failure of a start, this is still the file of the previous start.
     */
    private Optional<Collected> collectorFile() {
        Path list = files.data().resolve("current_logfiles");
        try {
            return Files.exists(list)
                    ? RawText.readable(RawText.read(list))
                            .lines()
                            .map(line -> line.split(" ", 2))
                            .filter(parts -> parts.length == 2)
                            .map(parts -> new Collected(parts[0], list.resolveSibling(parts[1])))
                            .max(Comparator.comparing(each -> each.destination().equals("stderr")))
                    : Optional.empty();
        } catch (IOException | InvalidPathException unreadable) {
            return Optional.empty();
        }
    }
}
