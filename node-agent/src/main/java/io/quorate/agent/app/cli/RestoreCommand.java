package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.feature.backup.model.RestorePoint;
import io.quorate.agent.feature.backup.model.StanzaUse;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code quorate-agent restore}, which restores a backup as the initial data of a new cluster. */
@Command(
        name = RestoreCommand.NAME,
        description =
                "Restore a backup into this node's data directory before the agent's first start, so that a new cluster is created from it. Run 'quorate-agent init' with --adopt first. Run this command as the agent's user or as root. To restore a running cluster, use 'clusterctl restore'.",
        mixinStandardHelpOptions = true,
        footer = "  quorate-agent restore --stanza shop --repository /mnt/backups --take-over")
final class RestoreCommand implements Callable<Integer> {
    static final String NAME = "restore";

    private final CliContext context;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Mixin
    private RestorePointOptions target = new RestorePointOptions();

    @Option(
            names = "--take-over",
            description =
                    "Let the new cluster archive WAL and take backups in the stanza, because the old cluster is lost. Without this option or --drill, the command asks on a terminal, and refuses in a script.")
    private boolean takesOver;

    @Option(
            names = "--drill",
            description =
                    "Turn off WAL archiving, backups, dumps and logical subscriptions in the new cluster, because the old cluster is still in use.")
    private boolean isDrill;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    RestoreCommand(CliContext context) {
        this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        Optional<AgentConfig> loaded = config.read(context.environment(), err).map(LoadedConfig::config);
        if (loaded.isEmpty()) {
            return AgentExit.CONFIGURATION.code();
        }
        RestorePoint point =
                target.point(Map.of(RestorePointOptions.STANZA, loaded.get().cluster()), spec.commandLine());
        try {
            StanzaUse use = use(point, err);
            Optional<Integer> exitCodeAsOwner =
                    RunAsOwner.runNew(config.path(context.environment()), arguments(use), err);
            return exitCodeAsOwner.isPresent()
                    ? exitCodeAsOwner.get()
                    : context.dataDirectories()
                            .restore(loaded.get(), point, use, err::println)
                            .print(spec);
        } catch (IOException e) {
            err.println("run this command as the agent's user or as root (" + e + ")");
            return AgentExit.PRECONDITION.code();
        }
    }

    private StanzaUse use(RestorePoint point, PrintWriter err) throws IOException {
        if (takesOver && isDrill) {
            throw new ParameterException(spec.commandLine(), "--take-over and --drill cannot be combined");
        }
        if (takesOver || isDrill) {
            return takesOver ? StanzaUse.TAKE_OVER : StanzaUse.DRILL;
        }
        if (!isTerminal(0) || !isTerminal(2)) {
            // An idle cluster that this host cannot reach looks like a lost one, so only the operator can decide.
            throw new ParameterException(
                    spec.commandLine(),
                    "--take-over or --drill is missing: without a terminal, specify --take-over if the old cluster is"
                            + " lost and the new one continues stanza \""
                            + point.plan().stanza()
                            + "\", or --drill if the old cluster is still in use");
        }
        err.print("Is the old cluster lost, so that the new one takes over stanza \""
                + point.plan().stanza() + "\"? Answer no for a drill. [y/N] ");
        err.flush();
        String answer = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
        return answer != null && answer.strip().matches("(?i)y|yes") ? StanzaUse.TAKE_OVER : StanzaUse.DRILL;
    }

    /** Does not use {@code System.console()}, whose behavior changed in JDK 22. */
    private static boolean isTerminal(int descriptor) throws IOException {
        Path link = Path.of("/proc/self/fd/" + descriptor);
        return Files.isSymbolicLink(link)
                && Files.readSymbolicLink(link).toString().matches("/dev/(pts/.*|tty.*|console)");
    }

    private List<String> arguments(StanzaUse use) {
        List<String> arguments = new ArrayList<>(List.of(
                NAME,
                "--config",
                config.path(context.environment()).toAbsolutePath().toString()));
        arguments.addAll(target.arguments());
        arguments.add(use == StanzaUse.DRILL ? "--drill" : "--take-over");
        return arguments;
    }
}
