package io.quorate.agent.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentConfig.PostgresConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code quorate-agent adopt-check}: what would happen to an existing data directory? */
@Command(
        name = AdoptCheckCommand.NAME,
        description = "Tells what an adoption of postgres.data would change, or why it is impossible. Changes nothing."
                + " The server there may run meanwhile. To be run as its user, or root.",
        mixinStandardHelpOptions = true,
        footer = "  quorate-agent adopt-check")
final class AdoptCheckCommand implements Callable<Integer> {
    static final String NAME = "adopt-check";

    private final Surroundings surroundings;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    AdoptCheckCommand(Surroundings surroundings) {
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
            err.println("kind: " + loaded.get().node() + " is a witness: it has no data directory to adopt");
            return AgentExit.CONFIGURATION.code();
        }
        if (loaded.get().postgres().flatMap(PostgresConfig::binaries).isEmpty()) {
            err.println(
                    "postgres.binaries: PostgreSQL's programs were not found; 'quorate-agent check --machine' tells more");
            return AgentExit.PRECONDITION.code();
        }
        List<String> same = List.of(
                NAME,
                "--config",
                config.path(surroundings.environment()).toAbsolutePath().toString());
        try {
            Optional<Integer> ofOwner =
                    OwnersProgram.runFor(loaded.get().toServerSettings().data(), same, err);
            return ofOwner.isPresent()
                    ? ofOwner.get()
                    : surroundings.dataDirectories().checkAdoption(loaded.get()).print(spec);
        } catch (IOException e) {
            err.println("run this as the user of the data directory, or as root (" + e + ")");
            return AgentExit.PRECONDITION.code();
        }
    }
}
