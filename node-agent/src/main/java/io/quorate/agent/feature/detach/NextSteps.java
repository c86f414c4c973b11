package io.quorate.agent.feature.detach;

import static io.quorate.agent.feature.adoption.importer.SettingsCommands.shellQuote;

import io.quorate.agent.postgres.config.DebianServer;
import io.quorate.agent.postgres.config.OriginalConfiguration;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.common.SecretMask;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Builds the commands with which the operator starts the detached server and drops Quorate's roles.
 *
 * @param values the values with which the server starts
 * @param debianRoot the directory of Debian's server configurations
 */
record NextSteps(ServerContext context, OwnConfiguration own, ParameterValues values, Path debianRoot) {
    private static final Pattern RPM_DATA = Pattern.compile("/var/lib/pgsql/(?:([0-9]+)/)?data");
    private static final String DEFAULT_PORT = "5432";

    List<String> start() throws IOException {
        List<String> lines = new ArrayList<>();
        for (DebianServer old : own.outdated()) {
            lines.add("warning: Debian's server " + old.version() + "/" + old.name()
                    + " still points to this data, so pg_dropcluster or a purge of postgresql-" + old.version()
                    + " would delete it. Prevent that with:");
            lines.add("  mv " + quoted(old.config()) + " " + shellQuote(old.config() + ".old"));
        }
        lines.add("to start the server, run as root:");
        startCommands().forEach(command -> lines.add("  " + command));
        return lines;
    }

    private List<String> startCommands() throws IOException {
        if (own.debian().isPresent()) {
            DebianServer server = own.debian().get();
            return List.of(
                    "echo auto > " + quoted(server.directory().resolve("start.conf")),
                    "systemctl daemon-reload",
                    "systemctl start " + shellQuote("postgresql@" + server.version() + "-" + server.name()));
        }
        Path data = context.files().data();
        Path programs = context.programs().directory();
        String version = DataDirectoryProbe.majorVersion(data).orElseThrow().toString();
        Matcher rpm = RPM_DATA.matcher(data.toString());
        if (rpm.matches() && (rpm.group(1) == null || version.equals(rpm.group(1)))) {
            return List.of("systemctl enable --now postgresql" + (rpm.group(1) == null ? "" : "-" + version));
        }
        boolean wasStartedHere =
                own.exists() && new OriginalConfiguration(context).commandLine().isPresent();
        if (!wasStartedHere && programs.startsWith("/usr/lib/postgresql") && Files.isDirectory(debianRoot)) {
            String name = Files.exists(debianRoot.resolve(version).resolve("main"))
                    ? context.settings().cluster()
                    : "main";
            return List.of("pg_createcluster " + version + " " + shellQuote(name) + " --datadir " + quoted(data)
                    + " --port " + shellQuote(values.get("port", DEFAULT_PORT)) + " --start");
        }
        List<String> commands = new ArrayList<>();
        commands.add(asOwner() + quoted(programs.resolve("pg_ctl")) + location() + " -l "
                + quoted(data.resolve("server.log")) + " start");
        new OriginalConfiguration(context)
                .commandLine()
                .ifPresent(before -> commands.add("# or use the service that started it before, as: "
                        + SecretMask.text(before).replaceAll("\\s+", " ")));
        return List.copyOf(commands);
    }

    /** Returns pg_ctl's options for the directories. pg_hba.conf is expected in the one that -D names. */
    private String location() {
        Path data = context.files().data();
        boolean namesData = values.values().containsKey("data_directory");
        if (own.file().endsWith(OwnConfiguration.FILE_NAME)
                && (namesData || own.file().equals(data.resolve(OwnConfiguration.FILE_NAME)))) {
            return " -D " + shellQuote(String.valueOf(own.file().getParent()));
        }
        return " -D " + quoted(data) + " -o " + shellQuote("-c config_file=" + quoted(own.file()));
    }

    /** Returns the command that runs a psql script on the started server. */
    String psql(Path script) throws IOException {
        Optional<String> socket = ParameterValues.elements(values.get("unix_socket_directories", "")).stream()
                .findFirst();
        return asOwner() + quoted(context.programs().directory().resolve("psql")) + " -X"
                + socket.map(directory -> " -h " + shellQuote(directory)).orElse("")
                + " -p " + shellQuote(values.get("port", DEFAULT_PORT))
                + " -U " + shellQuote(context.settings().superuser()) + " -d postgres -f " + quoted(script);
    }

    private String asOwner() throws IOException {
        // Without --pty, runuser would leave root's terminal to that user.
        return "runuser --pty -u "
                + shellQuote(Files.getOwner(context.files().data()).getName()) + " -- ";
    }

    private static String quoted(Path path) {
        return shellQuote(path.toString());
    }
}
