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

/** {@code quorate-agent detach-data}: gives a data directory back to its owner. */
@Command(
        name = ReleaseDataCommand.NAME,
        description =
                "Takes the fence off postgres.data, so that PostgreSQL starts as it would without Quorate. Agents leave it"
                        + " alone from then on. The agent and PostgreSQL have to be stopped. To be run as the agent's user, or root.",
        mixinStandardHelpOptions = true,
        footer = {"  quorate-agent detach-data", "  quorate-agent detach-data --undo"})
final class ReleaseDataCommand implements Callable<Integer> {
    static final String NAME = "detach-data";

    private final Surroundings surroundings;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Option(
            names = "--undo",
            description = "Has the cluster use the data again that were given back: the next agent starts them.")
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
            err.println("kind: " + loaded.get().node() + " is a witness: it has no data directory");
            return AgentExit.CONFIGURATION.code();
        }
        if (loaded.get().postgres().flatMap(PostgresConfig::binaries).isEmpty()) {
            err.println(
                    "postgres.binaries: PostgreSQL's programs were not found; 'quorate-agent check --machine' tells more");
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
            Optional<Integer> ofOwner = new OwnersProgram(loaded.get()).run(same, "nothing to release", err);
            return ofOwner.isPresent() ? ofOwner.get() : run(loaded.get());
        } catch (IOException e) {
            err.println("run this as the agent's user, or as root (" + e + ")");
            return AgentExit.PRECONDITION.code();
        }
    }

    private int run(AgentConfig agent) {
        DataDirectoryWork work = surroundings.dataDirectories();
        return (undo ? work.takeBack(agent) : work.release(agent)).print(spec);
    }
}
