package io.quorate.client.slot;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.Confirmation;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.settings.SettingsChange;
import io.quorate.client.settings.SettingsDraft;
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
            "Drop any other slot in SQL, with pg_drop_replication_slot."
        },
        footer = "  clusterctl slot drop changes")
final class SlotDropCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NAME", description = "Name of the slot.")
    private String slot = "";

    @Mixin
    private final SettingsChange.Options options = new SettingsChange.Options();

    SlotDropCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (options.mayAsk()) {
            Confirmation.requireTerminal(invocation, spec.commandLine());
        }
        try (ClusterClient client = invocation.connect()) {
            return new SettingsChange(invocation, spec.commandLine(), options)
                    .run(client, kept -> SettingsDraft.of(kept.last()).withoutSlot(slot))
                    .number();
        }
    }
}
