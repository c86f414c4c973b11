package io.quorate.agent.core.server;

import io.quorate.common.SecretMask;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Extracts the one message that explains a failure from the PostgreSQL server log or from an operation's output. It
 * understands English messages. In other languages it recognizes only FATAL and PANIC, which are not translated.
 */
public final class ServerError {
    /** Leaves room for a hint, a long path and the error of the operating system that follows the path. */
    private static final int MAX_LENGTH = 500;

    /**
     * Matches the line separator of a log, either a line break or the separator with which {@code ServerLog} joins
     * lines. Continuation lines start with a tab.
     */
    private static final Pattern LINES = Pattern.compile("\\R| \\| ");

    /** Matches a message after any log_line_prefix: the severity, a colon and two spaces. */
    private static final Pattern MESSAGE = Pattern.compile("(?:^|[^\\p{Lu}])(\\p{Lu}{3,}):  (.+)");

    private static final List<String> SEVERE = List.of("FATAL", "PANIC", "ERROR");

    /** Messages to clients that are refused or disconnected. They are never the cause of a failure. */
    private static final List<String> CLIENT_MESSAGES = List.of(
            "the database system is ",
            "terminating connection ",
            "terminating background worker ",
            "pg_hba.conf",
            "authentication failed",
            "canceling ",
            "connection to client lost");

    /** Messages that come from a standby's WAL receiver or recovery, and not from client sessions. */
    private static final List<String> STREAMING_MESSAGES = List.of(
            "WAL stream",
            "primary server",
            "between the primary and standby",
            "timeline history file",
            "of the primary is behind recovery timeline",
            "is not a child of this server's history",
            "terminating walreceiver due to",
            // These report WAL that the standby cannot write to disk.
            "file \"pg_wal/",
            "could not write to WAL segment",
            "could not write to log segment");

    /** Matches the postmaster's report that the startup process, which replays WAL and ends recovery, has exited. */
    private static final Pattern END_OF_STARTUP = Pattern.compile("startup process \\(PID ([0-9]+)\\)");

    /** Matches a temporary file name with a pid, which would make the reason differ on each attempt. */
    private static final Pattern UNFINISHED_FILE = Pattern.compile("xlogtemp\\.[0-9]+");

    private ServerError() {}

    /** Returns why a server does not start, based on its log since the start, or empty if the log shows no reason. */
    public static Optional<String> startupError(String logged) {
        return last(logged, text -> CLIENT_MESSAGES.stream().noneMatch(text::contains));
    }

    /** Returns why a running standby does not stream, based on the end of its log. */
    public static Optional<String> streamingError(String logged) {
        return last(logged, text -> STREAMING_MESSAGES.stream().anyMatch(text::contains));
    }

    /**
     * Returns why a server exited during its promotion, based on its log since then, or empty if the log shows no
     * reason. Refused clients log more than the startup process does, so if the lines contain pids, only those of the
     * startup process are used.
     */
    public static Optional<String> promotionError(String logged) {
        Matcher end = END_OF_STARTUP.matcher(logged);
        if (!end.find()) {
            return Optional.empty();
        }
        Pattern own = Pattern.compile("\\b" + end.group(1) + "\\b");
        String startupLines = LINES.splitAsStream(SecretMask.text(logged.substring(0, end.start())))
                .filter(line -> own.matcher(line).find())
                .collect(Collectors.joining("\n"));
        return last(startupLines, text -> true).or(() -> startupError(logged));
    }

    /** Shortens the reason for a failed operation to one line, preferring PostgreSQL's own error message. */
    public static String brief(String reason) {
        return startupError(reason)
                .map(message -> "PostgreSQL reports: " + message)
                .orElseGet(() -> oneLine(reason));
    }

    private static Optional<String> last(String logged, Predicate<String> isRelevant) {
        List<String> found = new ArrayList<>();
        String before = "";
        boolean isOpen = false;
        for (String line : LINES.splitAsStream(SecretMask.text(logged)).toList()) {
            Matcher parts = MESSAGE.matcher(line);
            if (line.startsWith("\t") || !parts.find()) {
                continue;
            }
            String text = parts.group(2);
            if (SEVERE.contains(parts.group(1))) {
                isOpen = isRelevant.test(text);
                if (isOpen) {
                    // The preceding line names the invalid parameter.
                    found.add(text.startsWith("configuration file ") && !before.isEmpty() ? before : text);
                }
            } else if (parts.group(1).equals("DETAIL") && isOpen) {
                found.set(found.size() - 1, found.getLast() + ": " + text);
            }
            before = parts.group(1).equals("LOG") ? text : "";
        }
        return found.isEmpty()
                ? Optional.empty()
                : Optional.of(oneLine(UNFINISHED_FILE.matcher(found.getLast()).replaceAll("xlogtemp")));
    }

    /**
     * Converts text to a single, truncated line. Control characters are removed, because text from other programs is
     * shown on terminals.
     */
    private static String oneLine(String text) {
        String plain = SecretMask.text(text).replaceAll("\\p{Cntrl}+", " ").strip();
        return plain.codePointCount(0, plain.length()) <= MAX_LENGTH
                ? plain
                : plain.substring(0, plain.offsetByCodePoints(0, MAX_LENGTH)) + "...";
    }
}
