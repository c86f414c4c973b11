package io.quorate.client.settings;

import io.quorate.client.ClusterClient;
import io.quorate.client.invocation.Invocation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Changes individual cluster-wide settings. */
@Command(
        name = "set",
        sortOptions = false,
        description = {
            "Change cluster-wide PostgreSQL settings. Every server validates them first.",
            "Parameters that require a restart stay pending until then; see 'clusterctl settings show'."
        },
        footer = {
            "  clusterctl settings set work_mem=16MB",
            "  clusterctl settings set --reset work_mem",
            "  clusterctl settings set --add-hba 'hostssl shop app 10.0.0.0/24 scram-sha-256'"
        })
final class SettingsSetCommand implements Callable<Integer> {
    private final Invocation invocation;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "NAME=VALUE", arity = "0..*", description = "Parameters to set, such as work_mem=64MB.")
    private List<String> assignments = new ArrayList<>();

    @Option(
            names = "--reset",
            paramLabel = "NAME",
            description = "Remove a parameter, so that each node's own configuration applies again.")
    private List<String> resets = new ArrayList<>();

    @Option(
            names = "--add-hba",
            paramLabel = "LINE",
            description = "Add a pg_hba.conf rule, such as 'host all report 10.0.0.0/8 scram-sha-256'.")
    private List<String> newLines = new ArrayList<>();

    @Option(
            names = "--remove-hba",
            paramLabel = "LINE",
            description = "Remove a pg_hba.conf rule, written as in 'settings show'.")
    private List<String> oldLines = new ArrayList<>();

    @Option(
            names = "--add-ident",
            paramLabel = "LINE",
            description =
                    "Add a pg_ident.conf line: MAP SYSTEM-USER DATABASE-USER. A pg_hba.conf rule refers to it with map=MAP.")
    private List<String> newIdentLines = new ArrayList<>();

    @Option(
            names = "--remove-ident",
            paramLabel = "LINE",
            description = "Remove a pg_ident.conf line, written without the word ident.")
    private List<String> oldIdentLines = new ArrayList<>();

    @Option(
            names = "--add-slot",
            paramLabel = "SLOT",
            description = {
                "Add a replication slot that survives a failover:",
                "NAME, or NAME:DATABASE:PLUGIN for a logical slot."
            })
    private List<String> newSlots = new ArrayList<>();

    @Option(
            names = "--remove-slot",
            paramLabel = "NAME",
            description = "Remove a replication slot from the settings and drop it.")
    private List<String> oldSlots = new ArrayList<>();

    @Mixin
    private final SettingsChange.Options options = new SettingsChange.Options();

    SettingsSetCommand(Invocation invocation) {
        this.invocation = invocation;
    }

    @Override
    public Integer call() {
        if (Stream.of(assignments, resets, newLines, oldLines, newIdentLines, oldIdentLines, newSlots, oldSlots)
                .allMatch(List::isEmpty)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "no change specified: expected NAME=VALUE, --reset, or an --add-... or --remove-... option");
        }
        try (ClusterClient client = invocation.connect()) {
            return new SettingsChange(invocation, spec.commandLine(), options)
                    .run(client, kept -> changed(SettingsDraft.of(kept.last())))
                    .number();
        }
    }

    private SettingsDraft changed(SettingsDraft before) {
        SettingsDraft draft = before;
        for (String assignment : assignments) {
            draft = draft.with(assignment);
        }
        for (String name : resets) {
            draft = draft.without(name);
        }
        for (String line : oldLines) {
            draft = draft.withoutHba(line);
        }
        for (String line : newLines) {
            int position = HbaOrder.position(draft.hbaLines(), line.strip());
            draft = draft.withHba(line);
            HbaOrder.remark(draft.hbaLines(), position).ifPresent(text -> invocation.progress("clusterctl: " + text));
        }
        for (String line : oldIdentLines) {
            draft = draft.withoutIdent(line);
        }
        for (String line : newIdentLines) {
            draft = draft.withIdent(line);
        }
        for (String name : oldSlots) {
            draft = draft.withoutSlot(name);
        }
        for (String slot : newSlots) {
            draft = draft.withSlot(slot);
        }
        return draft;
    }
}
