package io.quorate.client.invocation;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.util.Map;
import java.util.Optional;

/** The standard streams, terminal state and environment variables of one run of clusterctl. */
public record Shell(
        BufferedReader in, PrintWriter out, PrintWriter err, Terminal terminal, Map<String, String> environment) {
    private static final int DEFAULT_COLUMNS = 80;

    public static Shell ofProcess() {
        return new Shell(
                new BufferedReader(new InputStreamReader(System.in, UTF_8)),
                writer(System.out),
                writer(System.err),
                Terminal.ofProcess(),
                System.getenv());
    }

    /**
     * Wraps the stream in a UTF-8 writer, because JSON is UTF-8 in every locale. A PrintStream swallows errors, and a
     * PrintWriter checks for them only if it wraps the stream directly.
     */
    private static PrintWriter writer(PrintStream stream) {
        return new PrintWriter(stream, true, UTF_8);
    }

    /** Returns true if stdout is a terminal that supports colours and NO_COLOR is not set (see no-color.org). */
    public boolean wantsColour() {
        return terminal.stdout()
                && environment.getOrDefault("NO_COLOR", "").isEmpty()
                && !environment.getOrDefault("TERM", "dumb").equals("dumb");
    }

    /**
     * Returns the width of the terminal, or empty if stdout is not a terminal. The width defaults to 80, because most
     * shells do not export COLUMNS.
     */
    Optional<Integer> columns() {
        String value = environment.getOrDefault("COLUMNS", "");
        return terminal.stdout()
                ? Optional.of(value.matches("[1-9][0-9]{1,3}") ? Integer.parseInt(value) : DEFAULT_COLUMNS)
                : Optional.empty();
    }

    /** Returns true if the user can be prompted, which requires stdin and stderr to be terminals. */
    public boolean canPrompt() {
        return terminal.stdin() && terminal.stderr();
    }
}
