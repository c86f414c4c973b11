package io.quorate.client.invocation;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.util.Map;
import java.util.Optional;

/** What surrounds one run of clusterctl. */
public record Shell(
        BufferedReader in, PrintWriter out, PrintWriter err, Terminal terminal, Map<String, String> environment) {
    private static final int USUAL_COLUMNS = 80;

    public static Shell ofProcess() {
        return new Shell(
                new BufferedReader(new InputStreamReader(System.in, UTF_8)),
                writer(System.out),
                writer(System.err),
                Terminal.ofProcess(),
                System.getenv());
    }

    /** JSON is UTF-8 whatever the locale. The stream keeps its errors to itself: only a writer that is given it directly asks for them. */
    private static PrintWriter writer(PrintStream stream) {
        return new PrintWriter(stream, true, UTF_8);
    }

    /** Colours only on a terminal that can show them, and not where NO_COLOR is set (no-color.org). */
    public boolean wantsColour() {
        return terminal.stdout()
                && environment.getOrDefault("NO_COLOR", "").isEmpty()
                && !environment.getOrDefault("TERM", "dumb").equals("dumb");
    }

    /** Of the terminal that stdout leads to; shells keep theirs in a variable, and most do not hand it on. */
    Optional<Integer> columns() {
        String told = environment.getOrDefault("COLUMNS", "");
        return terminal.stdout()
                ? Optional.of(told.matches("[1-9][0-9]{1,3}") ? Integer.parseInt(told) : USUAL_COLUMNS)
                : Optional.empty();
    }

    /** Can a question be asked and answered? */
    boolean canAsk() {
        return terminal.stdin() && terminal.stderr();
    }
}
