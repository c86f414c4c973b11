package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.feature.backup.restore.IsolatedCopy;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code quorate-agent rehearse}, which starts a disposable, writable clone of this node. */
@Command(
        name = IsolatedCopy.REHEARSE_COMMAND,
        description =
                "Start a writable copy of this node on another port, to test an application before a migration. The copy has the node's parameters and pg_hba.conf rules, but runs no subscriptions, background workers or WAL archiving. The cluster and its source are not changed. Run this command as postgres or as root.",
        mixinStandardHelpOptions = true,
        footer = {
            "  quorate-agent rehearse /var/lib/postgresql/trial --port 5544",
            "  quorate-agent rehearse --remove /var/lib/postgresql/trial"
        })
final class RehearseCommand implements Callable<Integer> {
    private static final int MAX_PORT = 65_535;

    private final CliContext context;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Parameters(paramLabel = "DIRECTORY", description = "Directory for the copy. It must be empty or not exist.")
    private Path directory = Path.of("");

    // The default is not 5433, which the clients of a second cluster on this host may use.
    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "Port of the copy, which no production client may use. Default: 5544.")
    private int port = 5544;

    @Option(names = "--remove", description = "Stop the copy in DIRECTORY and delete it.")
    private boolean removes;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    RehearseCommand(CliContext context) {
        this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        Path file = config.path(context.environment()).toAbsolutePath();
        List<String> arguments = arguments(file);
        Optional<AgentConfig> agent = config.read(context.environment(), err).map(LoadedConfig::config);
        if (agent.isEmpty()) {
            return AgentExit.CONFIGURATION.code();
        }
        if (agent.get().postgres().flatMap(AgentConfig.PostgresConfig::binaries).isEmpty()) {
            err.println(agent.get().node() + " has no PostgreSQL server: run this command on a data node");
            return AgentExit.PRECONDITION.code();
        }
        try {
            Optional<Integer> exitCodeAsOwner = new RunAsOwner(agent.get()).runOnAnyNode(file, arguments, err);
            return exitCodeAsOwner.isPresent()
                    ? exitCodeAsOwner.get()
                    : run(agent.get().toServerSettings(), err).print(spec);
        } catch (IOException e) {
            err.println(spec.name() + ": " + FailureText.of(e));
            return AgentExit.PRECONDITION.code();
        }
    }

    private DataDirectoryOperations.Report run(ServerConfig node, PrintWriter err) throws InterruptedException {
        IsolatedCopy.Request copy =
                new IsolatedCopy.Request(directory, node.binaries(), node.superuser(), Optional.of(node));
        return removes
                ? context.dataDirectories().removeCopy(copy)
                : context.dataDirectories().rehearse(copy, port, err::println);
    }

    private List<String> arguments(Path file) {
        if (directory.toString().isEmpty()) {
            throw new ParameterException(spec.commandLine(), "invalid value \"\" for DIRECTORY: expected a path");
        }
        if (port < 1 || port > MAX_PORT) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"" + port + "\" for --port: expected an integer from 1 to " + MAX_PORT);
        }
        return List.of(
                spec.name(),
                "--config",
                file.toString(),
                directory.toAbsolutePath().toString(),
                removes ? "--remove" : "--port=" + port);
    }
}
