package io.quorate.client.invocation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Asks the user to confirm an operation that affects the cluster's clients. */
public final class Confirmation {
    private static final Set<String> YES_ANSWERS = Set.of("y", "yes");

    private Confirmation() {}

    /**
     * Returns true if the user must be prompted, which is not the case with {@code --yes} or {@code --dry-run}.
     *
     * @throws ParameterException if a prompt is needed but there is no terminal
     */
    public static boolean isNeeded(Invocation invocation, CommandLine command, ConfirmationOptions options) {
        if (options.isConfirmed() || options.isDryRun()) {
            return false;
        }
        if (!invocation.shell().canPrompt()) {
            throw new ParameterException(command, "cannot ask for confirmation without a terminal: add --yes");
        }
        return true;
    }

    /**
     * Prints the warnings, and returns true if the command may continue. Only a terminal gets a prompt, because
     * the arguments of a script name what it wants.
     *
     * @param mayAsk false with {@code --yes} or {@code --dry-run}
     */
    public static boolean acceptsWarnings(Invocation invocation, List<String> warnings, boolean mayAsk) {
        warnings.forEach(warning -> invocation.progress("clusterctl: warning: " + warning));
        return warnings.isEmpty() || !mayAsk || !invocation.shell().canPrompt() || isGiven(invocation, "Continue?");
    }

    /** Prompts the user, and returns true for a positive answer. Otherwise prints that nothing was done. */
    public static boolean isGiven(Invocation invocation, String question) {
        return ask(invocation, question + " [y/N] ", answer -> YES_ANSWERS.contains(answer.toLowerCase(Locale.ROOT)));
    }

    /** Works like {@link #isGiven}, but the user must type the given word. */
    public static boolean isTyped(Invocation invocation, String question, String word) {
        return ask(invocation, question + " ", word::equals);
    }

    private static boolean ask(Invocation invocation, String prompt, Predicate<String> isPositive) {
        invocation.shell().err().print(prompt);
        invocation.shell().err().flush();
        try {
            String answer = invocation.shell().in().readLine();
            invocation.restartClock();
            if (answer != null && isPositive.test(answer.strip())) {
                return true;
            }
        } catch (IOException failure) {
            throw new UncheckedIOException("could not read the answer from the terminal", failure);
        }
        invocation.progress("Nothing was done.");
        return false;
    }
}
