package io.quorate.client.slot;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.Invocation;
import io.quorate.client.settings.SettingsChange;
import io.quorate.client.settings.SettingsDraft;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Adds a permanent slot to the cluster-wide settings. */
@Command(
        name = "create",
        sortOptions = false,
        description = {
            "Create a permanent replication slot, which is part of the cluster-wide settings.",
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

    @Mixin
    private final SettingsChange.Options options = new SettingsChange.Options();

    SlotCreateCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        try (ClusterClient client = invocation.connect()) {
            return new SettingsChange(invocation, spec.commandLine(), options)
                    .run(client, kept -> SettingsDraft.of(kept.last()).withSlot(slot))
                    .number();
        }
    }
}
