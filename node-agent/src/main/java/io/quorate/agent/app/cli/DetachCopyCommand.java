package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Implements {@code quorate-agent detach-copy}, which prepares a copy of the cluster's data to be recovered or started
 * without Quorate.
 */
@Command(
        name = DetachCopyCommand.NAME,
        description =
                "Remove the fence from a copy of the cluster's data, such as one taken with pg_basebackup. PostgreSQL can then recover or start the copy like any other data directory. This command works on any host, including one that runs an agent. Run it as the owner of the copy or as root.",
        mixinStandardHelpOptions = true,
        footer = "  quorate-agent detach-copy /srv/copy")
final class DetachCopyCommand implements Callable<Integer> {
    static final String NAME = "detach-copy";

    private final CliContext context;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Parameters(paramLabel = "DIRECTORY", description = "Directory that contains the copy.")
    private Path copy = Path.of("");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    DetachCopyCommand(CliContext context) {
        this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        Path file = config.path(context.environment()).toAbsolutePath();
        Optional<Path> own = Optional.empty();
        if (Files.exists(file)) {
            Optional<LoadedConfig> loaded = config.read(context.environment(), err);
            if (loaded.isEmpty()) {
                return AgentExit.CONFIGURATION.code();
            }
            own = loaded.map(LoadedConfig::config)
                    .flatMap(AgentConfig::postgres)
                    .map(PostgresConfig::data);
        }
        Path directory = copy.toAbsolutePath();
        List<String> arguments = List.of(NAME, "--config", file.toString(), directory.toString());
        try {
            Optional<Integer> exitCodeAsOwner = RunAsOwner.runFor(directory, arguments, err);
            return exitCodeAsOwner.isPresent()
                    ? exitCodeAsOwner.get()
                    : context.dataDirectories().detachCopy(own, directory).print(spec);
        } catch (IOException e) {
            err.println("run this command as the owner of " + directory + " or as root (" + e + ")");
            return AgentExit.PRECONDITION.code();
        }
    }
}
