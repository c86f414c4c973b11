package io.quorate.agent.cli;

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
        name = ReleaseDataCommand.NAME,
        description =
                "Remove the fence from the data directory postgres.data, so that PostgreSQL starts as it would without Quorate. Agents no longer manage the directory afterwards. The agent and PostgreSQL must be stopped. Run this command as the agent's user or as root.",
        mixinStandardHelpOptions = true,
        footer = {"  quorate-agent detach-data", "  quorate-agent detach-data --undo"})
final class ReleaseDataCommand implements Callable<Integer> {
    static final String NAME = "detach-data";

    private final Surroundings surroundings;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Option(
            names = "--undo",
            description = "Return a detached data directory to the cluster. The agent manages it again from its next start.")
    private boolean undo;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    ReleaseDataCommand(Surroundings surroundings) {
        this.surroundings = surroundings;
    }

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        Optional<AgentConfig> loaded =
                config.read(surroundings.environment(), err).map(LoadedConfig::config);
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
        List<String> same = new ArrayList<>(List.of(
                NAME,
                "--config",
                config.path(surroundings.environment()).toAbsolutePath().toString()));
        if (undo) {
            same.add("--undo");
        }
        try {
            Optional<Integer> ofOwner = new OwnersProgram(loaded.get()).run(same, "nothing to detach", err);
            return ofOwner.isPresent() ? ofOwner.get() : run(loaded.get());
        } catch (IOException e) {
            err.println("run this command as the agent's user or as root (" + e + ")");
            return AgentExit.PRECONDITION.code();
        }
    }

    private int run(AgentConfig agent) {
        DataDirectoryWork work = surroundings.dataDirectories();
        return (undo ? work.takeBack(agent) : work.release(agent)).print(spec);
    }
}
