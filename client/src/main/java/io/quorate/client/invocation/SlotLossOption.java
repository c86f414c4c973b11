package io.quorate.client.invocation;

import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The {@code --accept-slot-loss} option of the commands that include a switchover. */
public final class SlotLossOption {
    @Option(
            names = "--accept-slot-loss",
            description =
                    "Switch over even if the target still lacks a usable copy of a protected replication slot after 25 seconds.")
    private boolean isGiven;

    public boolean isGiven() {
        return isGiven;
    }

    /** Rejects the option for a scheduled operation, because the operator cannot know which slots it would lose. */
    public void rejectForSchedule(CommandLine command) {
        if (isGiven) {
            throw new ParameterException(
                    command, "--accept-slot-loss and --at are mutually exclusive: specify only one");
        }
    }
}
