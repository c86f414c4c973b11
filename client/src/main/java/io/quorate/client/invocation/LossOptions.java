package io.quorate.client.invocation;

import io.quorate.common.ClusterOption;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options that accept a loss, for the commands that include a switchover. */
public final class LossOptions {
    @Option(
            names = "--accept-slot-loss",
            description =
                    "Switch over even if a logical replication slot is unprotected, or the target still lacks a usable copy of a protected slot after 25 seconds.")
    private boolean acceptsSlotLoss;

    @Option(
            names = "--accept-unlogged-loss",
            description = "Switch over even if that deletes the rows of unlogged tables.")
    private boolean acceptsUnloggedLoss;

    public boolean acceptsSlotLoss() {
        return acceptsSlotLoss;
    }

    public boolean acceptsUnloggedLoss() {
        return acceptsUnloggedLoss;
    }

    /** Rejects the options for a scheduled operation, because the operator cannot know which slots or rows it would lose. */
    public void rejectForSchedule(CommandLine command) {
        if (acceptsSlotLoss) {
            throw new ParameterException(
                    command, "--accept-slot-loss and --at are mutually exclusive: specify only one");
        }
        if (acceptsUnloggedLoss) {
            throw new ParameterException(
                    command,
                    "--accept-unlogged-loss and --at are mutually exclusive: to let a scheduled switchover empty the unlogged tables, run 'clusterctl settings set "
                            + ClusterOption.UNLOGGED_TABLES_EXPENDABLE.parameter() + "=on'");
        }
    }
}
