package io.quorate.client.invocation;

import picocli.CommandLine.Option;

/** The {@code --accept-loss} option of the commands that can cause a loss which none of their other arguments names. */
public final class LossOption {
    /** The reason for a refusal, which follows the warnings that describe the losses. */
    public static final String REFUSAL = "no argument names this loss: add --accept-loss to accept it";

    @Option(
            names = "--accept-loss",
            description =
                    "Proceed even if the change drops a slot, endangers backups or WAL archiving, or starts the subscriptions of a drill. --yes does not accept that.")
    private boolean isGiven;

    public boolean isGiven() {
        return isGiven;
    }
}
