package io.quorate.client.invocation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** The question before something that clients of the cluster feel. */
public final class Confirmation {
    private static final Set<String> WORDS = Set.of("y", "yes");

    private Confirmation() {}

    /**
     * Whether the person at the terminal has to be asked: not where an option has answered that.
     *
     * @throws ParameterException if nobody can be asked
     */
    public static boolean isNeeded(Invocation invocation, CommandLine command, StepOptions options) {
        if (options.isConfirmed() || options.isDryRun()) {
            return false;
        }
        if (!invocation.shell().canAsk()) {
            throw new ParameterException(command, "nobody can be asked here, because this is no terminal: add --yes");
        }
        return true;
    }

    /** Asks, and says so when nothing is done. */
    public static boolean isGiven(Invocation invocation, String question) {
        invocation.shell().err().print(question + " [y/N] ");
        invocation.shell().err().flush();
        try {
            String answer = invocation.shell().in().readLine();
            invocation.beginAnew();
            if (answer != null && WORDS.contains(answer.strip().toLowerCase(Locale.ROOT))) {
                return true;
            }
        } catch (IOException failure) {
            throw new UncheckedIOException("reading the answer from the terminal", failure);
        }
        invocation.progress("Nothing was done.");
        return false;
    }
}
