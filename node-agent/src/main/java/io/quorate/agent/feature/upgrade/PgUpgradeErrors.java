package io.quorate.agent.feature.upgrade;

import io.quorate.agent.os.ProgramRun;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the error messages for a failed pg_upgrade run. They include the lists and the log tails that pg_upgrade
 * writes to files, because those files are not kept.
 */
final class PgUpgradeErrors {
    private static final String OUTPUT = "pg_upgrade_output.d";
    private static final int MOST_LINES = 10;
    private static final int MAX_TAIL_BYTES = 4096;
    /**
     * Matches the name of a log file in the output. Before PostgreSQL 15 the name has no directory, and is relative to
     * pg_upgrade's working directory.
     */
    private static final Pattern LOG = Pattern.compile("\"([^\"\n]+\\.log)\"");

    private PgUpgradeErrors() {}

    /**
     * Returns the error messages, or an empty list if the run succeeded.
     *
     * @param directory the directory that pg_upgrade has written to
     */
    static List<String> of(ProgramRun run, Path directory) throws IOException {
        if (run.isSuccess()) {
            return List.of();
        }
        // Each check ends in "ok", or in "fatal" with the reason below.
        String reason = run.output()
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty()
                        && !line.endsWith(" ok")
                        && !line.startsWith("---")
                        && !line.startsWith("Performing Consistency Checks")
                        && !line.equals("Failure, exiting"))
                .collect(Collectors.joining(" "))
                .replaceAll("\\s+", " ");
        List<String> errors = new ArrayList<>(
                List.of("pg_upgrade " + (run.isTimedOut() ? "timed out" : "reported an error") + ": " + reason));
        errors.addAll(lists(directory.resolve(OUTPUT)));
        for (MatchResult named : LOG.matcher(run.output()).results().toList()) {
            Path log = directory.resolve(named.group(1));
            if (Files.isRegularFile(log)) {
                errors.add(log.getFileName() + " ends with: " + tail(log));
            }
        }
        return List.copyOf(errors);
    }

    /**
     * Returns the last lines of a log, without lines that contain passwords. pg_upgrade also logs the statements that
     * restore the roles.
     */
    private static String tail(Path log) throws IOException {
        try (SeekableByteChannel file = Files.newByteChannel(log)) {
            long start = Math.max(0, file.size() - MAX_TAIL_BYTES);
            file.position(start);
            byte[] bytes = Channels.newInputStream(file).readNBytes(MAX_TAIL_BYTES);
            List<String> lines = new String(bytes, StandardCharsets.UTF_8)
                    .lines()
                    .skip(start > 0 ? 1 : 0)
                    .map(String::strip)
                    .filter(line -> !line.isEmpty() && !line.contains("PASSWORD"))
                    .toList();
            return String.join(" | ", lines.subList(Math.max(0, lines.size() - MOST_LINES), lines.size()));
        }
    }

    private static List<String> lists(Path output) throws IOException {
        if (Files.notExists(output)) {
            return List.of();
        }
        List<String> found = new ArrayList<>();
        try (Stream<Path> tree = Files.walk(output)) {
            for (Path file : tree.filter(path -> path.toString().endsWith(".txt"))
                    .sorted()
                    .toList()) {
                // A list can name every column of the cluster. This reader replaces bytes that are not UTF-8.
                try (BufferedReader list =
                        new BufferedReader(new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
                    String lines = list.lines()
                            .map(String::strip)
                            .filter(line -> !line.isEmpty())
                            .limit(MOST_LINES)
                            .collect(Collectors.joining(", "));
                    found.add(file.getFileName() + ": " + lines);
                }
            }
        }
        return List.copyOf(found);
    }
}
