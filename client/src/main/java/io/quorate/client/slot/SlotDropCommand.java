package io.quorate.client.slot;

import io.quorate.client.ClusterClient;
import io.quorate.client.Outcome;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.ConfirmationOptions;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.settings.SettingsChange;
import io.quorate.client.settings.SettingsDraft;
import io.quorate.proto.v1.CheckNodeReply;
import io.quorate.proto.v1.ClusterStatus;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Removes a permanent slot from the cluster-wide settings, which makes the agents drop it. */
@Command(
        name = "drop",
        sortOptions = false,
        description = {
            "Drop a permanent replication slot on all nodes. Its consumer loses the changes that it has not read.",
            "A slot that is in use is dropped when its consumer disconnects; the command waits for that. Drop a slot that is not permanent in SQL, with pg_drop_replication_slot."
        },
        footer = "  clusterctl slot drop changes")
final class SlotDropCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NAME", description = "Name of the slot.")
    private String slot = "";

    @Mixin
    private final ConfirmationOptions steps = new ConfirmationOptions();

    SlotDropCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        boolean mustAsk = Confirmation.isNeeded(invocation, spec.commandLine(), steps);
        try (ClusterClient client = invocation.connect()) {
            ExitCode changed = new SettingsChange(
                            invocation, spec.commandLine(), SettingsChange.Options.of(steps.isDryRun(), mustAsk))
                    .run(client, kept -> SettingsDraft.of(kept.last()).withoutSlot(slot));
            return changed != ExitCode.OK || steps.isDryRun()
                    ? changed.number()
                    : SlotCommand.awaitPrimary(invocation, client, status -> obstacle(client, status));
        }
    }

    private Optional<String> obstacle(ClusterClient client, ClusterStatus status) {
        if (!(client.check(status, status.getPrimary(), SlotCommand.STATUS_TIMEOUT)
                        instanceof Outcome.Done<CheckNodeReply> done)
                || !done.value().hasServer()) {
            return Optional.of("the primary has not reported its slots");
        }
        return done.value().getServer().getSlotsList().stream()
                .filter(each -> each.getName().equals(slot))
                .findFirst()
                .map(each -> "slot " + slot
                        + (each.getActive()
                                ? " is in use, and is dropped when its consumer disconnects"
                                : " still exists"));
    }
}
