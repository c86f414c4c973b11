package io.quorate.client.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Names the right command or option for a user who has typed one of {@code patronictl}. Nothing is run, because the arguments differ. */
final class Equivalents {
    private static final Map<String, String> COMMANDS = Map.of(
            "list", "'clusterctl status'",
            "topology", "'clusterctl status'",
            "show-config",
                    "'clusterctl settings show' for PostgreSQL, or 'clusterctl policy show' for timing and durability",
            "edit-config",
                    "'clusterctl settings edit' for PostgreSQL, or 'clusterctl policy set' for timing and durability",
            "dsn", "'clusterctl uri'",
            "query", "psql with the output of 'clusterctl uri'",
            "flush", "'clusterctl schedule list' and 'clusterctl schedule cancel'",
            "remove",
                    "'clusterctl detach' to stop the primary and hand its data over to you, or 'clusterctl member remove' for one node",
            "demote-cluster", "'clusterctl standby-cluster demote'",
            "promote-cluster", "'clusterctl standby-cluster promote'");
    private static final Map<String, String> OPTIONS =
            Map.of("--force", "--yes", "--candidate", "--to", "--scheduled", "--at", "--format", "--output");

    private Equivalents() {}

    /** Returns a message if the first command among the words exists only in patronictl. */
    static Optional<String> ofCommand(List<String> words) {
        return words.stream()
                .takeWhile(word -> !CommandSet.isCommand(word))
                .filter(COMMANDS::containsKey)
                .findFirst()
                .map(word -> "\"" + word + "\" is a patronictl command: use " + COMMANDS.get(word));
    }

    /** Returns hints for the arguments that the command did not recognize. */
    static List<String> ofArguments(CommandLine command) {
        List<String> hints = new ArrayList<>();
        for (String word : command.getUnmatchedArguments()) {
            String name = word.replaceFirst("=.*", "");
            OptionSpec ours =
                    OPTIONS.containsKey(name) ? command.getCommandSpec().findOption(OPTIONS.get(name)) : null;
            if (ours != null && !ours.hidden()) {
                hints.add("use " + ours.longestName() + " instead of " + name);
            } else if (command.getCommandName().equals("stop") && !word.startsWith("-")) {
                return List.of(
                        "this command stops the whole cluster; to stop one node, run 'quorate-agent stop' on it");
            }
        }
        return List.copyOf(hints);
    }
}
