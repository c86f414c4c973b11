package io.quorate.client.invocation;

import picocli.CommandLine.Option;

/** Options of the commands that change the primary. */
public final class StepOptions {
    @Option(names = "--dry-run", description = "Only check whether it is possible.")
    private boolean isDryRun;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask.")
    private boolean isConfirmed;

    public boolean isDryRun() {
        return isDryRun;
    }

    boolean isConfirmed() {
        return isConfirmed;
    }
}
