package io.quorate.agent.feature.standbycluster;

import io.quorate.agent.feature.adoption.AdoptedSettings;
import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.config.HbaLines;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.ManagedFiles;
import io.quorate.agent.postgres.config.OwnedSettings;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.common.ClusterOption;
import io.quorate.common.InheritedBackups;
import io.quorate.common.LikelySecrets;
import io.quorate.common.host.FailureText;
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
import java.util.regex.Pattern;

/** Converts the configuration of a source into a file for {@code clusterctl apply}, because a clone lacks the files outside the data directory. */
record SourceSettings(ServerSession primary, Consumer<String> warnings) {
    /** Reads the files, because this session overrides some parameters. Patroni passes others on the command line. */
    private static final String PARAMETERS = "SELECT lower(name), setting, seqno FROM pg_file_settings"
            + " UNION ALL SELECT lower(name), current_setting(name), NULL FROM pg_settings WHERE source = 'command line' ORDER BY 3";

    /** Matches the parameters that would move the server log away from the file that {@code postgres.log} names. */
    private static final Pattern LOG_LOCATION = Pattern.compile(
            "logging_collector|log_(destination|directory|filename|file_mode|rotation_age|rotation_size|truncate_on_rotation)");

    /** Returns the text of the file, or empty after a warning if the settings cannot be cluster-wide. */
    Optional<String> file() throws SQLException {
        Map<String, String> parameters = new TreeMap<>();
        primary.rows(PARAMETERS)
                .forEach(row -> row.get(0)
                        .ifPresent(name -> parameters.put(name, row.get(1).orElse(""))));
        parameters.entrySet().removeIf(each -> !isCopied(each.getKey(), each.getValue()));
        if (primary.isTrue(
                "SELECT current_setting('logging_collector')::bool OR current_setting('log_destination') <> 'stderr'")) {
            warnings.accept(
                    "the settings file omits logging_collector, log_destination and the log file's name and rotation, so"
                            + " that the server log goes where postgres.log says: add them if a program reads the source's log");
        }
        List<String> hba =
                new ArrayList<>(HbaRule.reachable(rules("hba_file", "the section hba, or to pg_hba.user.conf")));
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
        try {
            PostgresSettings settings = new PostgresSettings(
                    parameters, hba.stream().distinct().toList(), rules("ident_file", "the section ident"));
            SettingsRules.refusals(settings, 2)
                    .forEach(text -> warnings.accept("edit the settings file before you apply it: " + text));
            return Optional.of(yaml(settings));
        } catch (IllegalArgumentException e) {
            warnings.accept("copy the configuration to postgresql.user.conf and pg_hba.user.conf on each node, because "
                    + FailureText.of(e));
            return Optional.empty();
        }
    }

    /** Omits a section without lines, because an empty one would remove the lines that the operator has copied. */
    private static String yaml(PostgresSettings settings) {
        StringBuilder text = new StringBuilder("# The source's configuration, for 'clusterctl apply'.\n");
        text.append(settings.parameters().isEmpty() ? "parameters: {}\n" : "parameters:\n");
        settings.parameters().forEach((name, value) -> text.append("  " + name + ": " + quoted(value) + "\n"));
        text.append(settings.hbaLines().isEmpty() ? "" : "hba:\n");
        settings.hbaLines().forEach(line -> text.append("  - " + quoted(line) + "\n"));
        text.append(settings.identLines().isEmpty() ? "" : "ident:\n");
        settings.identLines().forEach(line -> text.append("  - " + quoted(line) + "\n"));
        return text.toString();
    }

    private static String quoted(String value) {
        return "'" + value.replace("'", "''") + "'";
    }

    /** Returns false for a parameter that Quorate manages, or that belongs to one host, cluster or WAL archive. */
    static boolean isPortable(String name) {
        boolean isForBackups = name.startsWith(BackupPlan.PREFIX)
                || name.startsWith(DumpPlan.PREFIX)
                || name.equals(ClusterOption.ARCHIVE_REQUIRED.parameter())
                || name.equals(InheritedBackups.PARAMETER);
        return !OwnedSettings.includes(name)
                && !isForBackups
                && !name.equals("cluster_name")
                && !LOG_LOCATION.matcher(name).matches()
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
        obstacle.ifPresent(reason -> warnings.accept("the settings file omits " + name + ": " + reason));
        return obstacle.isEmpty();
    }

    /** Returns true for a rule that Quorate refuses, and whose omission makes access no easier. */
    private boolean isRefusedTrust(String rule) {
        List<String> refusals = rule.matches("\\P{Cc}{1,1000} trust")
                ? SettingsRules.refusals(new PostgresSettings(Map.of(), List.of(rule), List.of()), 1)
                : List.of();
        refusals.forEach(reason -> warnings.accept("the settings file omits a rule: " + reason));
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
            warnings.accept("the settings file omits " + file
                    + ", because it refers to other files, contains a password or is not UTF-8: copy its rules to "
                    + alternative);
        }
        return rules.orElse(List.of());
    }
}
