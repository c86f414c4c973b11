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

/** What an import has found, as a person reads it and goes on with it. */
final class ImportText {
    private static final int USUAL_PORT = 5432;

    private final Imported imported;
    private final PrintWriter out;
    private final List<String> afterwards = new ArrayList<>();

    ImportText(Imported imported, PrintWriter out) {
        this.imported = imported;
        this.out = out;
    }

    void file(String content) {
        out.println("# This node's file. --output FILE writes it:");
        out.println();
        out.print(content);
    }

    /**
     * @param members this node first
     * @param file of the agent, unless it has its usual place
     */
    void founding(Imported.Node node, List<Member> members, Optional<Path> file) {
        String named = members.stream()
                .map(member ->
                        member.id() + "=" + Address.parse(member.apiAddress()).host())
                .collect(Collectors.joining(" "));
        String witnesses = members.stream()
                .filter(member -> !member.isData())
                .map(member -> member.id().name())
                .collect(Collectors.joining(","));
        int port = node.postgres().port();
        section(
                "On the primary's host, when PostgreSQL and what has looked after it until now are stopped on all hosts:");
        out.println("quorate-agent init " + node.cluster() + " " + named
                + (witnesses.isEmpty() ? "" : " --witness " + witnesses)
                + (port == USUAL_PORT ? "" : " --postgres-port " + port)
                + file.map(path -> " --config " + SettingsCommands.word(path.toString()))
                        .orElse(""));
        if (!node.mayAcknowledge()) {
            afterwards.add("clusterctl member set " + node.id() + " --no-sync");
        }
    }

    void settings() {
        List<String> lines = new ArrayList<>(SettingsCommands.of(imported.settings()));
        lines.addAll(afterwards);
        if (!lines.isEmpty()) {
            section("When the cluster runs:");
            lines.forEach(out::println);
        }
    }

    void remarks() {
        if (!imported.remarks().isEmpty()) {
            section("What has no counterpart, and what takes its place:");
            imported.remarks().forEach(out::println);
        }
    }

    private void section(String title) {
        out.println();
        out.println("# " + title);
        out.println();
    }
}
