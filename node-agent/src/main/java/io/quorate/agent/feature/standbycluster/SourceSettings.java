package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.feature.adoption.AdoptedSettings;
import io.quorate.agent.feature.adoption.importer.SettingsCommands;
import io.quorate.agent.postgres.config.HbaLines;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.OwnedSettings;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.LikelySecrets;
import io.quorate.common.host.HbaRule;
import io.quorate.consensus.model.PostgresSettings;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Converts the configuration of a source into a command, because a clone lacks the files outside the data directory. */
record SourceSettings(ServerSession primary, Consumer<String> warnings) {
    /** Reads the files, because this session overrides some parameters. Patroni passes others on the command line. */
    private static final String PARAMETERS = "SELECT lower(name), setting, seqno FROM pg_file_settings"
            + " UNION ALL SELECT lower(name), current_setting(name), NULL FROM pg_settings WHERE source = 'command line' ORDER BY 3";

    List<String> commands() throws SQLException {
        Map<String, String> parameters = new TreeMap<>();
        primary.rows(PARAMETERS)
                .forEach(row -> row.get(0)
                        .ifPresent(name -> parameters.put(name, row.get(1).orElse(""))));
        parameters.entrySet().removeIf(each -> !isCopied(each.getKey(), each.getValue()));
        // The option --add-hba would move a hidden rule before the rejection that hides it.
        List<String> hba = new ArrayList<>(HbaRule.reachable(rules("hba_file", "--add-hba or pg_hba.user.conf")));
        if (!hba.isEmpty()) {
            if (!primary.text("SHOW ssl").equals("on")) {
                // The rules must keep their effect on the nodes, which have TLS.
                hba.removeIf(rule -> rule.startsWith("hostssl "));
                hba.replaceAll(rule -> rule.replaceFirst("^hostnossl ", "host "));
            }
            // Quorate has its own rules for these roles.
            hba.removeIf(rule -> rule.matches("\\S+ \\S+ \"?" + ServerSessions.AGENT_ROLE + "\"? .*"));
            hba.removeIf(rule -> rule.matches("\\S+ \\S+ " + UpstreamConfig.REPLICATION_ROLE + " .*"));
            hba.replaceAll(rule ->
                    rule.replaceAll("(?<=[ ,])%1$s,|,%1$s(?= )".formatted(UpstreamConfig.REPLICATION_ROLE), ""));
            hba.removeIf(this::isRefusedTrust);
            hba.addAll(HbaText.REJECT_ALL_RULES);
        }
        if (acceptsAfterFinalReject(hba)) {
            warnings.accept(
                    "the settings command omits the pg_hba.conf rules, because --add-hba would change their order: copy them with 'clusterctl settings edit'");
            hba.clear();
        }
        try {
            PostgresSettings settings = new PostgresSettings(
                    parameters, hba.stream().distinct().toList(), rules("ident_file", "--add-ident"));
            SettingsRules.refusals(settings, 2)
                    .forEach(text -> warnings.accept("edit the settings command before you run it: " + text));
            // The rules have their own command, so that they do not fail with a parameter that this host cannot use.
            return Stream.of(
                            new PostgresSettings(Map.of(), settings.hbaLines(), settings.identLines()),
                            new PostgresSettings(parameters, List.of(), List.of()))
                    .flatMap(part -> SettingsCommands.of(part).stream())
                    .toList();
        } catch (IllegalArgumentException e) {
            return List.of(
                    "# Copy it to postgresql.user.conf and pg_hba.user.conf on each node instead: " + e.getMessage());
        }
    }

    private static boolean acceptsAfterFinalReject(List<String> lines) {
        List<HbaRule> rules = ServerRules.of(lines).rules();
        return IntStream.range(0, rules.size())
                .anyMatch(i -> rules.get(i).isFinalReject()
                        && rules.stream()
                                .skip(i)
                                .anyMatch(later -> !later.rejects() && later.mayOverlap(rules.get(i))));
    }

    /** Returns false for a parameter that Quorate manages, or that belongs to one host or WAL archive. */
    static boolean isPortable(String name) {
        return !OwnedSettings.includes(name)
                && !ManagedFiles.ARCHIVING.contains(name)
                && !AdoptedSettings.HOST_SPECIFIC_PARAMETERS.contains(name);
    }

    private boolean isCopied(String name, String value) {
        if (!isPortable(name)) {
            return false;
        }
        Optional<String> obstacle = LikelySecrets.isParameter(name, value)
                ? Optional.of("it appears to be a secret, so put it into postgresql.user.conf on each node")
                : SettingsRules.refusal(name, value);
        obstacle.ifPresent(reason -> warnings.accept("the settings command omits " + name + ": " + reason));
        return obstacle.isEmpty();
    }

    /** Returns true for a rule that Quorate refuses, and whose omission makes access no easier. */
    private boolean isRefusedTrust(String rule) {
        List<String> refusals = rule.matches("\\P{Cc}{1,1000} trust")
                ? SettingsRules.refusals(new PostgresSettings(Map.of(), List.of(rule), List.of()), 1)
                : List.of();
        refusals.forEach(reason -> warnings.accept("the settings command omits a rule: " + reason));
        return !refusals.isEmpty();
    }

    /** Returns all rules of a file or none, because omitting one could admit other clients. */
    private List<String> rules(String parameter, String alternative) throws SQLException {
        String file = primary.text("SELECT current_setting(?)", parameter);
        Optional<List<String>> rules = primary.bytes(
                        "SELECT pg_read_binary_file(?, 0, (pg_stat_file(?, true)).size)", file, file)
                .map(bytes -> HbaLines.selfContained(new String(bytes, StandardCharsets.UTF_8)))
                .orElse(Optional.of(List.of()))
                .filter(lines ->
                        lines.stream().noneMatch(line -> LikelySecrets.isInLine(line) || line.contains("\uFFFD")));
        if (rules.isEmpty()) {
            warnings.accept("the settings command omits " + file
                    + ", because it refers to other files, contains a password or is not UTF-8: copy its rules with "
                    + alternative);
        }
        return rules.orElse(List.of());
    }
}
