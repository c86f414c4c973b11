package io.quorate.agent.adoption;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.ServerConfig;
import io.quorate.agent.postgres.config.ConfigTree;
import io.quorate.agent.postgres.config.FormerFiles;
import io.quorate.agent.postgres.config.OwnedSettings;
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

/** The part of the examination before an adoption that concerns configuration, access and roles. */
final class ConfigurationPreflight {
    private static final String ABSOLUTE_PATH = ".*(^|[^\\w.])/\\w.*";

    private final ServerContext on;

    ConfigurationPreflight(ServerContext on) {
        this.on = on;
    }

    void check(AdoptionReport.Draft draft, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        ServerConfig settings = on.settings();
        draft.change("the server listens on " + settings.host() + ":" + settings.port() + " and on a private socket in "
                + on.files().socketDirectory() + "; applications connect by TCP");
        FormerFiles former = new FormerFiles(on.files());
        checkSource(draft, settings.userConfig(), former.config());
        checkSource(draft, settings.userHba(), former.hba());
        checkFiles(draft, former.config().file(), deadline);
        AdoptedSettings adopted = AdoptedSettings.read(on, PostgresSettings.NONE);
        adopted.obstacles().forEach(draft::refuse);
        adopted.left().forEach(draft::leave);
        tellParameters(draft, adopted);
        tellClients(draft, adopted.settings().hbaLines());
        tellSlots(draft, adopted.settings());
        draft.change("role " + UpstreamConfig.REPLICATION_ROLE + " is made (LOGIN, REPLICATION, and the four functions"
                + " that pg_rewind calls), or gets its password and attributes if it exists; Quorate keeps it so");
        draft.change(
                "role " + ServerSessions.AGENT_ROLE + " is made (SUPERUSER, LOGIN): the agent works as it when role "
                        + settings.superuser() + " is refused; nobody else gets in as it");
        draft.change("role " + settings.applicationRole() + " and database " + settings.applicationDatabase()
                + " are made if they are missing");
        draft.warn(
                "if there is a role " + settings.applicationRole()
                        + " already, the founding gives it LOGIN and a new password, the one in " + settings.secrets()
                        + ": programs that log in as it need that one. Name another role in postgres.application_role to keep the old one");
        draft.change("physical replication slots whose names begin with quorate_ are made and dropped by Quorate");
        draft.warn("role " + settings.superuser() + " must be a superuser of this database, and database "
                + UpstreamConfig.DATABASE + " must exist");
    }

    private static void checkSource(AdoptionReport.Draft draft, Path target, FormerFiles.Source former) {
        Path source = former.file();
        if (Files.exists(target)) {
            draft.change(target + " is there already, and used as it is");
        } else if (!former.doubt().isEmpty()) {
            draft.warn(former.doubt());
        } else if (Files.exists(source)) {
            draft.change(source + " stays, and has no effect while Quorate runs the server: what it says comes to all"
                    + " nodes, and 'clusterctl settings' changes it there");
        } else {
            draft.warn("there is no " + source + ": copy the server's own file (such as"
                    + " /etc/postgresql/VERSION/main/" + source.getFileName() + "), and what it includes, to " + target
                    + ", or its settings are lost");
        }
    }

    /** Mistakes that were made since the last start would show at the first one under Quorate. */
    private void checkFiles(AdoptionReport.Draft draft, Path former, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        for (ConfigTree.Line line : ConfigTree.linesOf(AdoptedSettings.config(on))) {
            line.missing()
                    .ifPresent(missing -> draft.warn(line.file() + ":" + line.number() + " includes " + missing
                            + ", which is not there: copy it from where the file was, or take the line out"));
        }
        if (Files.exists(former) && Files.notExists(on.settings().userConfig())) {
            ProgramRun run = on.programs().readConfiguration(former, "wal_level", deadline);
            if (!run.isSuccess()) {
                draft.refuse("PostgreSQL does not take " + former + ": " + run.summary());
            }
        }
        Path auto = on.files().data().resolve(ServerFiles.AUTO_CONFIG);
        for (ConfigTree.Line line : ConfigTree.linesOf(auto)) {
            String name = line.content().name();
            if (OwnedSettings.includes(name)) {
                draft.change("setting '" + name + "' is removed from " + auto + ": it belongs to Quorate");
            }
        }
    }

    private void tellParameters(AdoptionReport.Draft draft, AdoptedSettings adopted) {
        if (Files.exists(on.files().settingsCopy())) {
            draft.warn(on.files().settingsCopy()
                    + " has the settings of the cluster that these data were in: they win over those of the server's own files. Remove it if"
                    + " you do not want them");
        }
        adopted.settings()
                .parameters()
                .forEach((name, value) -> draft.share(name + " = '" + value + "' ("
                        + adopted.places().getOrDefault(name, "") + ")" + needs(name, value)));
    }

    private static String needs(String name, String value) {
        if (name.endsWith("preload_libraries") && !value.isBlank()) {
            return "; install it on each node";
        }
        if (name.startsWith("lc_") && !value.matches("|POSIX|C(\\..*)?")) {
            return "; each node needs that locale";
        }
        if (name.startsWith("ssl_") && name.endsWith("_file")) {
            return "; a node without that file serves the certificate of its agent";
        }
        if (name.equals("shared_buffers") || (name.equals("huge_pages") && value.equalsIgnoreCase("on"))) {
            return "; a node without that much memory starts with none of these settings";
        }
        return value.matches(ABSOLUTE_PATH) ? "; what it names has to be there on each node" : "";
    }

    private static void tellClients(AdoptionReport.Draft draft, List<String> lines) {
        for (String line : lines) {
            draft.share("pg_hba.conf: " + line);
            if (line.matches(".*\\strust(\\s.*)?")) {
                draft.warn(
                        "a line of pg_hba.conf lets people in without a password, also everybody who comes by a proxy whose"
                                + " address fits: " + line);
            }
            if (LikelySecrets.isInLine(line)) {
                draft.warn("a line of pg_hba.conf has a password, which 'clusterctl settings show' shows: " + line);
            }
        }
        if (!lines.isEmpty() && lines.stream().allMatch(line -> line.contains(" reject"))) {
            draft.warn("no line of pg_hba.conf lets anybody in by TCP: add one, or nobody can connect");
        }
    }

    private void tellSlots(AdoptionReport.Draft draft, PostgresSettings settings) throws IOException {
        settings.identLines().forEach(line -> draft.share("pg_ident.conf: " + line));
        settings.slots()
                .forEach(slot -> draft.share("slot " + slot.name() + " is made anew if it is not there: its consumer"
                        + " needs a new copy of the data then"));
        for (String slot : AdoptedSettings.slots(on.files())) {
            draft.share("slot " + slot + ": drop it before if nobody uses it, because each node keeps WAL for it");
        }
    }
}
