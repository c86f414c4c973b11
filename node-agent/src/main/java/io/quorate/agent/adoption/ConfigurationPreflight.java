package io.quorate.agent.adoption;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.ServerConfig;
import io.quorate.agent.postgres.config.ConfigTree;
import io.quorate.agent.postgres.config.OwnedSettings;
import io.quorate.agent.postgres.config.PreviousConfigFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Performs the checks before an adoption that concern configuration, client authentication and roles. */
final class ConfigurationPreflight {
    private static final String ABSOLUTE_PATH = ".*(^|[^\\w.])/\\w.*";

    private final ServerContext context;

    ConfigurationPreflight(ServerContext context) {
        this.context = context;
    }

    void check(AdoptionReport.Draft draft, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        ServerConfig settings = context.settings();
        draft.change("the server listens on " + settings.host() + ":" + settings.port() + " and on a private socket in "
                + context.files().socketDirectory() + "; applications connect by TCP");
        PreviousConfigFiles former = new PreviousConfigFiles(context.files());
        checkSource(draft, settings.userConfig(), former.config());
        checkSource(draft, settings.userHba(), former.hba());
        checkFiles(draft, former.config().file(), deadline);
        AdoptedSettings adopted = AdoptedSettings.read(context, PostgresSettings.NONE);
        adopted.obstacles().forEach(draft::refuse);
        adopted.skipped().forEach(draft::skip);
        reportParameters(draft, adopted);
        reportHbaRules(draft, adopted.settings().hbaLines());
        reportMappingsAndSlots(draft, adopted.settings());
        draft.change(
                "role " + UpstreamConfig.REPLICATION_ROLE
                        + " is created (LOGIN, REPLICATION, and access to the four functions"
                        + " that pg_rewind calls); if it exists, its password and attributes are set, and Quorate maintains them");
        draft.change(
                "role " + ServerSessions.AGENT_ROLE + " is created (SUPERUSER, LOGIN); the agent uses it when role "
                        + settings.superuser() + " is rejected, and no other client can log in with it");
        draft.change("role " + settings.applicationRole() + " and database " + settings.applicationDatabase()
                + " are created if they do not exist");
        draft.warn(
                "if role " + settings.applicationRole()
                        + " already exists, creating the cluster gives it LOGIN and the new password from "
                        + settings.secrets()
                        + ", which applications that use the role then need. To keep the old password, set postgres.application_role to another role");
        draft.change("physical replication slots whose names begin with quorate_ are created and dropped by Quorate");
        draft.warn("role " + settings.superuser() + " must be a superuser on this server, and database "
                + UpstreamConfig.DATABASE + " must exist");
    }

    private static void checkSource(AdoptionReport.Draft draft, Path target, PreviousConfigFiles.Source former) {
        Path source = former.file();
        if (Files.exists(target)) {
            draft.change(target + " already exists, and is used unchanged");
        } else if (!former.uncertainty().isEmpty()) {
            draft.warn(former.uncertainty());
        } else if (Files.exists(source)) {
            draft.change(source + " is kept, but has no effect while Quorate manages the server; its content becomes"
                    + " cluster-wide, and is changed with 'clusterctl settings'");
        } else {
            draft.warn("file " + source + " does not exist; copy the server's own file (such as"
                    + " /etc/postgresql/VERSION/main/" + source.getFileName() + ") and its includes to " + target
                    + ", or its settings are lost");
        }
    }

    /**
     * Checks the configuration files. Errors introduced since the last start would otherwise appear only at the first
     * start under Quorate.
     */
    private void checkFiles(AdoptionReport.Draft draft, Path former, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        for (ConfigTree.Line line : ConfigTree.linesOf(AdoptedSettings.config(context))) {
            line.missing()
                    .ifPresent(missing -> draft.warn(line.file() + ":" + line.number() + " includes " + missing
                            + ", which does not exist; copy it from the file's original location, or remove the line"));
        }
        if (Files.exists(former) && Files.notExists(context.settings().userConfig())) {
            ProgramRun run = context.programs().readConfiguration(former, "wal_level", deadline);
            if (!run.isSuccess()) {
                draft.refuse("PostgreSQL rejects " + former + ": " + run.summary());
            }
        }
        Path auto = context.files().data().resolve(ServerFiles.AUTO_CONFIG);
        for (ConfigTree.Line line : ConfigTree.linesOf(auto)) {
            String name = line.content().name();
            if (OwnedSettings.includes(name)) {
                draft.change(
                        "setting '" + name + "' is removed from " + auto + ": the parameter is managed by Quorate");
            }
        }
    }

    private void reportParameters(AdoptionReport.Draft draft, AdoptedSettings adopted) {
        if (Files.exists(context.files().settingsCopy())) {
            draft.warn(context.files().settingsCopy()
                    + " contains the settings of the cluster that this data belonged to, which override the server's own files. Remove the file if"
                    + " you do not want them");
        }
        adopted.settings()
                .parameters()
                .forEach((name, value) -> draft.share(name + " = '" + value + "' ("
                        + adopted.sources().getOrDefault(name, "") + ")" + requirementNote(name, value)));
    }

    private static String requirementNote(String name, String value) {
        if (name.endsWith("preload_libraries") && !value.isBlank()) {
            return "; install it on each node";
        }
        if (name.startsWith("lc_") && !value.matches("|POSIX|C(\\..*)?")) {
            return "; each node needs that locale";
        }
        if (name.startsWith("ssl_") && name.endsWith("_file")) {
            return "; a node without that file uses its agent's certificate";
        }
        if (name.equals("shared_buffers") || (name.equals("huge_pages") && value.equalsIgnoreCase("on"))) {
            return "; a node without enough memory starts without any of these settings";
        }
        return value.matches(ABSOLUTE_PATH) ? "; this path must exist on each node" : "";
    }

    private static void reportHbaRules(AdoptionReport.Draft draft, List<String> lines) {
        for (String line : lines) {
            draft.share("pg_hba.conf: " + line);
            if (line.matches(".*\\strust(\\s.*)?")) {
                draft.warn(
                        "a pg_hba.conf rule accepts connections without a password, including those through any proxy whose"
                                + " address matches: " + line);
            }
            if (LikelySecrets.isInLine(line)) {
                draft.warn(
                        "a pg_hba.conf rule contains a password, which 'clusterctl settings show' displays: " + line);
            }
        }
        if (!lines.isEmpty() && lines.stream().allMatch(line -> line.contains(" reject"))) {
            draft.warn("no pg_hba.conf rule accepts TCP connections; add one, or no client can connect");
        }
    }

    private void reportMappingsAndSlots(AdoptionReport.Draft draft, PostgresSettings settings) throws IOException {
        settings.identLines().forEach(line -> draft.share("pg_ident.conf: " + line));
        settings.slots()
                .forEach(slot -> draft.share(
                        "slot " + slot.name() + " is recreated if it does not exist, in which case its consumer"
                                + " needs a new copy of the data"));
        for (String slot : AdoptedSettings.slots(context.files())) {
            draft.share("slot " + slot
                    + ": if it is unused, drop it before the adoption, because each node retains WAL for it");
        }
    }
}
