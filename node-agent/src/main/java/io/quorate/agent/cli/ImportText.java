package io.quorate.agent.cli;

import io.quorate.agent.adoption.importer.Imported;
import io.quorate.agent.adoption.importer.SettingsCommands;
import io.quorate.agent.config.Address;
import io.quorate.consensus.model.Member;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Prints the result of an import, with the next steps for the operator. */
final class ImportText {
    private static final int DEFAULT_PORT = 5432;

    private final Imported imported;
    private final PrintWriter out;
    private final List<String> afterwards = new ArrayList<>();

    ImportText(Imported imported, PrintWriter out) {
        this.imported = imported;
        this.out = out;
    }

    void file(String content) {
        out.println("# Agent configuration file for this node (use --output FILE to write it):");
        out.println();
        out.print(content);
    }

    /**
     * Prints the command that creates the cluster.
     *
     * @param members the members, with this node first
     * @param file the agent configuration file; empty if it is at the default path
     */
    void bootstrapCommand(Imported.Node node, List<Member> members, Optional<Path> file) {
        String named = members.stream()
                .map(member ->
                        member.id() + "=" + Address.parse(member.apiAddress()).host())
                .collect(Collectors.joining(" "));
        String witnesses = members.stream()
                .filter(member -> !member.isData())
                .map(member -> member.id().name())
                .collect(Collectors.joining(","));
        int port = node.postgres().port();
        section("Stop PostgreSQL and its current cluster manager on all hosts, then run this on the primary's host:");
        out.println("quorate-agent init " + node.cluster() + " " + named
                + (witnesses.isEmpty() ? "" : " --witness " + witnesses)
                + (port == DEFAULT_PORT ? "" : " --postgres-port " + port)
                + file.map(path -> " --config " + SettingsCommands.shellQuote(path.toString()))
                        .orElse(""));
        if (!node.mayAcknowledge()) {
            afterwards.add("clusterctl member set " + node.id() + " --no-sync");
        }
    }

    void settings() {
        List<String> lines = new ArrayList<>(SettingsCommands.of(imported.settings()));
        lines.addAll(afterwards);
        if (!lines.isEmpty()) {
            section("When the cluster is running, run these commands:");
            lines.forEach(out::println);
        }
    }

    void remarks() {
        if (!imported.remarks().isEmpty()) {
            section("Settings without a direct equivalent, and what to use instead:");
            imported.remarks().forEach(out::println);
        }
    }

    private void section(String title) {
        out.println();
        out.println("# " + title);
        out.println();
    }
}
