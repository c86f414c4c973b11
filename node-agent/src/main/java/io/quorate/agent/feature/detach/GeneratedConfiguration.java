package io.quorate.agent.feature.detach;

import io.quorate.agent.feature.backup.model.DumpPlan;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.config.ConfigTree;
import io.quorate.agent.postgres.config.HbaText;
import io.quorate.agent.postgres.config.OwnedSettings;
import io.quorate.agent.postgres.config.RepositoryTimeout;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigLine;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.fetch.RestoreCommand;
import io.quorate.common.ClusterOption;
import io.quorate.common.InheritedBackups;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Builds the configuration files for a detached server that has none, such as a clone of a Debian server. They contain
 * cluster-wide settings and this node's own, and do not refer to Quorate's directories. All texts are raw.
 */
record GeneratedConfiguration(ServerContext context, PostgresSettings settings) {
    private static final String HEADER =
            "# Written when this server was detached from Quorate. You may edit this file.\n";
    private static final Set<String> ARCHIVING = Set.of("archive_command", "archive_mode");

    /** Returns true for a cluster-wide setting that configures Quorate, not PostgreSQL. */
    static boolean isBackupSetting(String name) {
        return name.startsWith(BackupPlan.PREFIX)
                || name.startsWith(DumpPlan.PREFIX)
                || name.equals(RestoreCommand.PARAMETER)
                || ClusterOption.includes(name)
                || name.equals(InheritedBackups.PARAMETER)
                || name.equals(RepositoryTimeout.PARAMETER);
    }

    /**
     * Returns the cluster-wide parameters that suit a standalone server. They exclude the archiving for Quorate's
     * backups, because nothing would expire that WAL any more.
     */
    static Map<String, String> standaloneParameters(PostgresSettings settings) {
        Map<String, String> parameters = new TreeMap<>(settings.parameters());
        if (parameters.keySet().stream().anyMatch(name -> name.startsWith(BackupPlan.PREFIX))) {
            parameters.keySet().removeAll(ARCHIVING);
        }
        parameters.keySet().removeIf(GeneratedConfiguration::isBackupSetting);
        return parameters;
    }

    String parameters() throws IOException {
        Map<String, String> values = new LinkedHashMap<>();
        String host = context.settings().host();
        values.put("listen_addresses", host.equals(context.settings().ownHost()) ? "localhost, " + host : host);
        values.put("port", Integer.toString(context.settings().port()));
        for (ConfigTree.Line line : ConfigTree.linesOf(context.settings().userConfig())) {
            ConfigLine own = line.content();
            if (!own.isInclude()
                    && !OwnedSettings.includes(own.name())
                    && own.value().lines().count() <= 1) {
                values.put(own.name(), own.value());
            }
        }
        standaloneParameters(settings).forEach((name, value) -> values.put(name, RawText.of(value)));
        // The name of this file contains the version and the name of a Debian server, which no longer fit.
        values.remove("external_pid_file");
        StringBuilder text = new StringBuilder(HEADER);
        values.forEach((name, value) -> text.append(ConfigText.setting(name, value)));
        return text.toString();
    }

    String hba() throws IOException, OperationFailed {
        StringBuilder text = new StringBuilder(HEADER);
        if (settings.hbaLines().stream().noneMatch(line -> line.startsWith("local "))) {
            // Only Quorate's own rules admitted the superuser, by its operating system user.
            text.append(RawText.of("local all \"" + context.settings().superuser() + "\" peer\n"));
        }
        withoutFinalRejections(settings.hbaLines()).stream()
                .filter(line -> !line.equals(HbaText.PER_NODE_RULES_MARKER))
                .forEach(line -> text.append(RawText.of(line)).append('\n'));
        boolean didOwnRulesApply = !settings.hbaLines().containsAll(HbaText.REJECT_ALL_RULES)
                && Files.exists(context.settings().userHba())
                && context.userFiles().missingRulesProblem(settings).isEmpty();
        return text + (didOwnRulesApply ? context.userFiles().hbaLines() : "");
    }

    /**
     * Removes the rules that the adoption appended. The same rule in an earlier position stays, because the rules after
     * it would otherwise start to accept clients.
     */
    private static List<String> withoutFinalRejections(List<String> rules) {
        int end = rules.size();
        while (end > 0 && HbaText.REJECT_ALL_RULES.contains(rules.get(end - 1))) {
            end--;
        }
        return rules.subList(0, end);
    }

    String ident() {
        StringBuilder text = new StringBuilder(HEADER);
        settings.identLines().forEach(line -> text.append(RawText.of(line)).append('\n'));
        return text.toString();
    }
}
