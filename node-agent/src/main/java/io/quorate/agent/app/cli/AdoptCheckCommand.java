package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.ConnectionString;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.config.PostgresBinaries;
import io.quorate.agent.feature.adoption.importer.SettingsCommands;
import io.quorate.agent.feature.standbycluster.SourceCheck;
import io.quorate.agent.os.RawText;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Implements {@code quorate-agent adopt-check}, which reports what adopting an existing data directory would change.
 */
@Command(
        name = AdoptCheckCommand.NAME,
        description =
                "Show what adopting the data directory postgres.data would break or change, or why it cannot be adopted. This command changes no server, which may keep running. Run it as the server's user or as root.",
        mixinStandardHelpOptions = true,
        footer = {"  quorate-agent adopt-check", "  quorate-agent adopt-check --source host=db1,db2,db3"})
final class AdoptCheckCommand implements Callable<Integer> {
    static final String NAME = "adopt-check";

    private final CliContext context;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Option(
            names = "--all",
            description =
                    "Also list what needs no action, including every parameter and rule that becomes cluster-wide.")
    private boolean isComplete;

    @Option(
            names = "--source",
            paramLabel = "CONNINFO",
            description =
                    "Instead, show what these hosts need before 'init --source' can follow them, and what is not copied. Name a superuser (default: postgres), and give its password in PGPASSWORD. No configuration file is needed.")
    private @Nullable String source;

    @Option(
            names = "--output",
            paramLabel = "FILE",
            description =
                    "With --source, write the source's parameters and rules to this new file, for 'clusterctl apply'. Default: source-settings.yaml.")
    private @Nullable Path output;

    @Option(
            names = "--accept-unlogged-loss",
            description =
                    "With --source, report the source as ready although unlogged tables have rows, which are not copied.")
    private boolean acceptsUnloggedLoss;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    AdoptCheckCommand(CliContext context) {
        this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
        if (source != null) {
            return checkSource(source).code();
        }
        if (output != null || acceptsUnloggedLoss) {
            throw new ParameterException(
                    spec.commandLine(),
                    (output != null ? "--output" : "--accept-unlogged-loss") + " requires --source");
        }
        PrintWriter err = spec.commandLine().getErr();
        Optional<AgentConfig> loaded = config.read(context.environment(), err).map(LoadedConfig::config);
        if (loaded.isEmpty()) {
            return AgentExit.CONFIGURATION.code();
        }
        if (loaded.get().postgres().isEmpty()) {
            err.println("kind: " + loaded.get().node() + " is a witness and has no data directory to adopt");
            return AgentExit.CONFIGURATION.code();
        }
        if (loaded.get().postgres().flatMap(PostgresConfig::binaries).isEmpty()) {
            err.println(
                    "postgres.binaries: could not find the PostgreSQL programs; run 'quorate-agent check --machine' for details");
            return AgentExit.PRECONDITION.code();
        }
        List<String> arguments = new ArrayList<>(List.of(
                NAME,
                "--config",
                config.path(context.environment()).toAbsolutePath().toString()));
        if (isComplete) {
            arguments.add("--all");
        }
        try {
            Optional<Integer> exitCodeAsOwner = RunAsOwner.runForConfigured(
                    loaded.get().toServerSettings().data(), config.path(context.environment()), arguments, err);
            return exitCodeAsOwner.isPresent()
                    ? exitCodeAsOwner.get()
                    : context.dataDirectories()
                            .checkAdoption(loaded.get(), isComplete)
                            .print(spec);
        } catch (IOException e) {
            err.println("run this command as the owner of the data directory or as root (" + e + ")");
            return AgentExit.PRECONDITION.code();
        }
    }

    /** Writes the file, or prints its text if that fails. It never replaces a file, which the operator may have edited. */
    private void writeSettings(String text) {
        PrintWriter out = spec.commandLine().getOut();
        Path file = (output == null ? Path.of("source-settings.yaml") : output).toAbsolutePath();
        try {
            if (!Files.isRegularFile(file) || !RawText.read(file).equals(RawText.of(text))) {
                Files.writeString(file, text, StandardOpenOption.CREATE_NEW);
            }
            out.println(
                    "Once the standby cluster follows it, copy its configuration with the following command. That resets the"
                            + " cluster-wide parameters that the file lacks; --dry-run lists them.");
            out.println("clusterctl apply " + SettingsCommands.shellQuote(file.toString()));
        } catch (IOException e) {
            out.println("warning: did not write " + file + " (" + FailureText.of(e)
                    + "): name a new file with --output, or save these lines for 'clusterctl apply':");
            text.lines().forEach(out::println);
        }
    }

    private AgentExit checkSource(String conninfo) throws InterruptedException {
        SourceCheck check;
        try {
            ConnectionString parsed = ConnectionString.parse(conninfo);
            check = new SourceCheck(
                    parsed.toSource("", ""),
                    parsed.value("user").orElse("postgres"),
                    parsed.value("password").orElse(context.environment().getOrDefault("PGPASSWORD", "")),
                    PostgresBinaries.ofThisMachine(context.environment()).findDefault(),
                    acceptsUnloggedLoss);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "--source: " + e.getMessage(), e);
        }
        try {
            SourceCheck.Report report = check.run();
            report.lines().forEach(spec.commandLine().getOut()::println);
            report.settings().ifPresent(this::writeSettings);
            return report.isReady() ? AgentExit.OK : AgentExit.PRECONDITION;
        } catch (IOException e) {
            spec.commandLine().getErr().println("could not check this host: " + FailureText.of(e));
            return AgentExit.PRECONDITION;
        }
    }
}
