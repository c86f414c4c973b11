package io.quorate.agent.feature.adoption;

import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ConfigTree;
import io.quorate.agent.postgres.config.HbaLines;
import io.quorate.agent.postgres.config.ListenerSettings;
import io.quorate.agent.postgres.config.OwnedSettings;
import io.quorate.agent.postgres.config.PreviousConfigFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.common.LikelySecrets;
import io.quorate.common.SecretMask;
import io.quorate.common.host.HbaRule;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Performs the checks before an adoption that concern the configuration and client authentication. */
final class ConfigurationPreflight {
    private static final String ABSOLUTE_PATH = ".*(^|[^\\w.])/\\w.*";

    private final ServerContext context;

    ConfigurationPreflight(ServerContext context) {
        this.context = context;
    }

    /** Runs the checks, and returns the settings that the adoption would record. */
    AdoptedSettings check(AdoptionReport.Draft draft, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        ServerConfig settings = context.settings();
        PreviousConfigFiles former = new PreviousConfigFiles(context.files());
        checkSource(draft, settings.userConfig(), former.config());
        checkSource(draft, settings.userHba(), former.hba());
        checkFiles(draft, former.config().file(), deadline);
        checkEnvironment(draft, former.config().file().resolveSibling("environment"));
        AdoptedSettings adopted = AdoptedSettings.read(context, PostgresSettings.NONE);
        adopted.obstacles().forEach(draft::refuse);
        adopted.skipped().forEach(draft::skip);
        adopted.needingAction().forEach(text -> draft.warn("not applied to the other nodes: " + text));
        reportParameters(draft, adopted);
        reportHbaRules(draft, adopted.settings().hbaLines());
        if (Files.notExists(context.files().settingsCopy())) {
            dormantTlsRules(adopted.settings()).forEach(draft::warn);
        }
        reportMappingsAndSlots(draft, adopted.settings());
        draft.detail("physical replication slots whose names begin with quorate_ are created and dropped by Quorate");
        return adopted;
    }

    /** Checks the file from which Debian's pg_ctlcluster takes the server's environment variables. */
    private static void checkEnvironment(AdoptionReport.Draft draft, Path file) throws IOException {
        if (Files.isRegularFile(file) && Files.isReadable(file)) {
            List<String> names = RawText.read(file)
                    .lines()
                    .filter(line -> line.matches("\\s*\\w+\\s*=.*"))
                    .map(line -> line.substring(0, line.indexOf('=')).strip())
                    .toList();
            if (!names.isEmpty()) {
                draft.warn("the server no longer gets the environment variables " + String.join(", ", names) + " from "
                        + file + ". Set them for the service quorate-agent on each node");
            }
        }
    }

    private void checkSource(AdoptionReport.Draft draft, Path target, PreviousConfigFiles.Source former) {
        Path source = former.file();
        if (Files.exists(target)) {
            draft.detail(target + " already exists, and is used unchanged");
        } else if (Files.exists(context.files().settingsCopy()) && Files.notExists(source)) {
            draft.detail("file " + source + " does not exist; the settings of the previous cluster are used");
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
                draft.detail(
                        "setting '" + name + "' is removed from " + auto + ": the parameter is managed by Quorate");
            }
        }
    }

    private void reportParameters(AdoptionReport.Draft draft, AdoptedSettings adopted) {
        if (Files.exists(context.files().settingsCopy())) {
            draft.change(context.files().settingsCopy()
                    + " contains the settings of the cluster that this data belonged to, which override the server's own files. Remove the file if"
                    + " you do not want them");
        }
        adopted.settings()
                .parameters()
                .forEach((name, value) -> draft.share(SecretMask.setting(name, value) + " ("
                        + adopted.sources().getOrDefault(name, "") + ")" + requirementNote(name, value)));
        List<String> needs = new ArrayList<>();
        adopted.settings().parameters().forEach((name, value) -> {
            if (needsInstallation(name, value)) {
                needs.add(SecretMask.setting(name, value));
            }
        });
        if (!needs.isEmpty()) {
            draft.warn("each node needs the libraries, locales and files that these parameters name: "
                    + String.join(", ", needs));
        }
    }

    /** Memory is not installed, and each Debian host has its own self-signed certificate at the same path. */
    private static boolean needsInstallation(String name, String value) {
        return !requirementNote(name, value).isEmpty()
                && !value.isBlank()
                && !name.equals("shared_buffers")
                && !name.equals("huge_pages")
                && !ListenerSettings.isParameter(name)
                && !value.contains("/ssl-cert-snakeoil.");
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

    /** Returns a warning for each rule whose effect changes because the agent turns TLS on. */
    static List<String> dormantTlsRules(PostgresSettings adopted) {
        return adopted.hbaLines().stream()
                .filter(line -> !adopted.parameters().containsKey("ssl")
                        && HbaRule.parse(line)
                                .filter(rule -> rule.type().equals(rule.rejects() ? "hostnossl" : "hostssl"))
                                .isPresent())
                .map(line ->
                        "the server had no TLS, which Quorate turns on, so clients that were rejected may now connect; set ssl = off, or review this rule: "
                                + line)
                .toList();
    }

    private static void reportHbaRules(AdoptionReport.Draft draft, List<String> lines) {
        for (String rule : lines) {
            String line = SecretMask.rule(rule);
            draft.share("pg_hba.conf: " + line);
            if (line.matches(".*\\strust(\\s.*)?")) {
                String who = HbaLines.isLocalRule(line)
                        ? "from every user of every node's host: "
                        : "including those through any proxy whose address matches: ";
                draft.warn("a pg_hba.conf rule accepts connections without a password, " + who + line);
            }
            if (LikelySecrets.isInLine(line)) {
                draft.warn(
                        "a pg_hba.conf rule contains a password, which 'clusterctl settings show' displays to operators: "
                                + line);
            }
        }
        if (!lines.isEmpty()
                && lines.stream().allMatch(line -> line.contains(" reject") || HbaLines.isLocalRule(line))) {
            draft.warn("no pg_hba.conf rule accepts TCP connections; add one, or no client can connect");
        }
    }

    private static void reportMappingsAndSlots(AdoptionReport.Draft draft, PostgresSettings settings) {
        settings.identLines().forEach(line -> draft.share("pg_ident.conf: " + line));
        settings.slots()
                .forEach(slot -> draft.share(
                        "slot " + slot.name() + " is recreated if it does not exist, in which case its consumer"
                                + " needs a new copy of the data"));
    }
}
