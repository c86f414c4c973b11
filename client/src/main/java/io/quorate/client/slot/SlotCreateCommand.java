package io.quorate.client.slot;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.ExitCode;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.settings.SettingsChange;
import io.quorate.client.settings.SettingsDraft;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.SlotCondition;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Adds a permanent slot to the cluster-wide settings. */
@Command(
        name = "create",
        sortOptions = false,
        description = {
            "Create a permanent replication slot in the cluster-wide settings, and wait until the primary has it.",
            "For a logical slot, run 'clusterctl slot protect' afterwards, so that every standby has a usable copy."
        },
        footer = {"  clusterctl slot create walstream", "  clusterctl slot create changes:app:pgoutput"})
final class SlotCreateCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(
            paramLabel = "SLOT",
            description = "NAME for a physical slot, or NAME:DATABASE:PLUGIN for a logical slot.")
    private String slot = "";

    @Option(names = "--dry-run", description = "Only validate the settings on every server.")
    private boolean isDryRun;

    SlotCreateCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            ExitCode changed = new SettingsChange(
                            invocation, spec.commandLine(), SettingsChange.Options.of(isDryRun, false))
                    .run(client, kept -> SettingsDraft.of(kept.last()).withSlot(slot));
            return changed != ExitCode.OK || isDryRun
                    ? changed.number()
                    : SlotCommand.awaitPrimary(invocation, client, this::obstacle);
        }
    }

    private Optional<String> obstacle(ClusterStatus status) {
        String name = slot.strip().replaceFirst(":.*", "");
        // An unprotected slot of this name is not the permanent one.
        boolean exists = status.getSlotsList().stream()
                .anyMatch(each ->
                        each.getName().equals(name) && each.getCondition() != SlotCondition.SLOT_CONDITION_UNPROTECTED);
        return exists ? Optional.empty() : Optional.of("the primary has not reported slot " + name + " yet");
    }
}
