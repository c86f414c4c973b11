package io.quorate.agent.feature.detach;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.OriginalConfiguration;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.SettingsRules;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Gives a detached server the configuration that it had before the adoption. Changes of cluster-wide settings end with
 * the cluster. An ALTER SYSTEM command on this node stays in effect, as it would have without Quorate.
 */
final class ConfigurationRestore {
    private final ServerContext context;
    private final DetachChanges changes;
    private final OwnConfiguration own;
    private final ClusterSettings cluster;
    private final List<String> report;
    private final Path autoFile;

    /**
     * The cluster-wide settings at the two ends of the cluster's life.
     *
     * @param adopted the settings that the adoption recorded; empty if there was none or they are unknown
     */
    record ClusterSettings(Optional<PostgresSettings> adopted, PostgresSettings last) {}

    ConfigurationRestore(
            ServerContext context,
            DetachChanges changes,
            OwnConfiguration own,
            ClusterSettings cluster,
            List<String> report) {
        this.context = context;
        this.changes = changes;
        this.own = own;
        this.cluster = cluster;
        this.report = report;
        this.autoFile = context.files().data().resolve(ServerFiles.AUTO_CONFIG);
    }

    /** Writes the files, and returns the values with which the server will start. This method is idempotent. */
    ParameterValues run(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        ParameterFilter filter = new ParameterFilter(context, changes.file(""), deadline);
        if (!own.exists()) {
            generateFiles(filter);
        }
        ParameterValues fromFiles = ParameterValues.read(own.file());
        String current = DataDirectoryProbe.exists(autoFile) ? RawText.read(autoFile) : "";
        Optional<String> saved = new OriginalConfiguration(context).autoConfig();
        String original = saved.orElseGet(() -> reconstruct(fromFiles));
        String merged = original.isEmpty() ? current : OriginalConfiguration.merge(original, current);
        String text = filter.apply(merged, autoFile, fromFiles, report);
        reportAlterSystem(saved.isPresent(), original, current, ParameterValues.NONE.with(text));
        String needed = DataRequirements.lines(
                context,
                fromFiles.with(text),
                new ParameterValues(cluster.last().parameters()),
                report);
        text += (needed.isEmpty() || text.endsWith("\n") ? "" : "\n") + needed;
        if (!text.equals(current)) {
            changes.write(ServerFiles.AUTO_CONFIG, text);
        }
        filter.reportUnusable(fromFiles.with(text), own.file(), report);
        ProgramRun check = context.programs().readConfiguration(own.file(), "wal_level", deadline);
        if (!check.isSuccess()) {
            report.add("warning: correct " + own.file() + " before you start the server: postgres " + check.summary());
        }
        return fromFiles.with(text);
    }

    private void generateFiles(ParameterFilter filter) throws IOException, OperationFailed, InterruptedException {
        GeneratedConfiguration files =
                new GeneratedConfiguration(context, cluster.adopted().orElse(cluster.last()));
        report.add(
                "this host has no configuration for the server; wrote postgresql.conf, pg_hba.conf and pg_ident.conf to "
                        + context.files().data() + ", from the cluster-wide settings "
                        + (cluster.adopted().isPresent() ? "that the adoption recorded" : "that were last in effect"));
        // The file by which a repeated run would recognize a complete configuration is written last.
        changes.write("pg_ident.conf", files.ident());
        String parameters = filter.apply(files.parameters(), own.file(), ParameterValues.NONE, report);
        if (DataDirectoryProbe.exists(own.file())) {
            changes.write(OwnConfiguration.FILE_NAME, parameters);
            changes.write("pg_hba.conf", files.hba());
        } else {
            changes.write("pg_hba.conf", files.hba());
            changes.write(OwnConfiguration.FILE_NAME, parameters);
        }
    }

    /**
     * Derives the ALTER SYSTEM settings of a server that an earlier version adopted without saving them. They are the
     * adopted parameters that the server's files do not explain. A value that the adoption raised is left out, and so is
     * one that the operator has already copied from the last cluster-wide settings into those files.
     */
    private String reconstruct(ParameterValues fromFiles) {
        StringBuilder text = new StringBuilder();
        PostgresSettings adopted =
                cluster.adopted().filter(known -> own.exists()).orElse(PostgresSettings.NONE);
        ParameterValues last = new ParameterValues(cluster.last().parameters());
        GeneratedConfiguration.standaloneParameters(adopted).forEach((name, value) -> {
            boolean isRaised = SettingsRules.replacementValue(name).equals(Optional.of(value))
                    || (name.equals("max_replication_slots")
                            && value.equals(Integer.toString(SettingsRules.OWN_SLOTS
                                    + cluster.last().slots().size())));
            boolean isInFiles = fromFiles.has(name, value) || fromFiles.has(name, last.get(name, value));
            if (!isRaised && !isInFiles) {
                text.append(RawText.of(ConfigText.setting(name, value)));
            }
        });
        return text.toString();
    }

    /** Reports names only, because a value may contain a password. */
    private void reportAlterSystem(boolean wasSaved, String original, String current, ParameterValues result) {
        ParameterValues before = ParameterValues.NONE.with(original);
        ParameterValues managed = ParameterValues.NONE.with(current);
        List<String> restored = new ArrayList<>();
        List<String> later = new ArrayList<>();
        result.values()
                .forEach((name, value) ->
                        (managed.has(name, value) && !before.has(name, value) ? later : restored).add(name));
        if (!restored.isEmpty()) {
            report.add("restored the ALTER SYSTEM settings from before the adoption: " + String.join(", ", restored));
        }
        if (!later.isEmpty()) {
            report.add("kept the ALTER SYSTEM settings that this node had under Quorate: " + String.join(", ", later));
        }
        if (!wasSaved && (cluster.adopted().isPresent() || own.debian().isPresent())) {
            report.add(
                    "warning: an earlier version of Quorate adopted this server without saving postgresql.auto.conf. "
                            + (cluster.adopted().isPresent()
                                    ? "Its settings were derived from those that the adoption recorded. "
                                    : "Some of the cluster-wide parameters that no longer apply may have come from that file. ")
                            + "Set reserved parameters such as listen_addresses again if they were in that file");
        }
    }
}
