package io.quorate.client.invocation;

import picocli.CommandLine.Option;

/** The {@code --dry-run} and {@code --yes} options of the commands that change the primary. */
public final class ConfirmationOptions {
    @Option(names = "--dry-run", description = "Only check whether the operation is possible.")
    private boolean isDryRun;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not prompt for confirmation.")
    private boolean isConfirmed;

    public boolean isDryRun() {
        return isDryRun;
    }

    boolean isConfirmed() {
        return isConfirmed;
    }
}
