package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Implements {@code quorate-agent detach-data}, which removes a data directory from Quorate's management. */
@Command(
        name = DetachDataCommand.NAME,
        description =
                "Remove the fence from the data directory postgres.data, so that PostgreSQL starts as it would without Quorate. Agents no longer manage the directory afterwards. The agent and PostgreSQL must be stopped. Run this command as the agent's user or as root.",
        mixinStandardHelpOptions = true,
        footer = {"  quorate-agent detach-data", "  quorate-agent detach-data --undo"})
final class DetachDataCommand implements Callable<Integer> {
    static final String NAME = "detach-data";

    private final CliContext context;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Option(
            names = "--undo",
            description =
                    "Return a detached data directory to the cluster. The agent manages it again from its next start.")
    private boolean undo;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    DetachDataCommand(CliContext context) {
        this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        Optional<AgentConfig> loaded = config.read(context.environment(), err).map(LoadedConfig::config);
        if (loaded.isEmpty()) {
            return AgentExit.CONFIGURATION.code();
        }
        if (loaded.get().postgres().isEmpty()) {
            err.println("kind: " + loaded.get().node() + " is a witness and has no data directory");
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
        if (undo) {
            arguments.add("--undo");
        }
        try {
            Optional<Integer> exitCodeAsOwner = new RunAsOwner(loaded.get())
                    .run(config.path(context.environment()), arguments, "nothing to detach", err);
            return exitCodeAsOwner.isPresent() ? exitCodeAsOwner.get() : run(loaded.get());
        } catch (IOException e) {
            err.println("run this command as the agent's user or as root (" + e + ")");
            return AgentExit.PRECONDITION.code();
        }
    }

    private int run(AgentConfig agent) {
        DataDirectoryOperations work = context.dataDirectories();
        return (undo ? work.undoDetach(agent) : work.detach(agent)).print(spec);
    }
}
