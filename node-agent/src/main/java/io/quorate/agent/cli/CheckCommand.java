package io.quorate.agent.cli;

import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.config.LoadedConfig.EffectiveValue;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Implements {@code quorate-agent check}, which validates the configuration and prints the settings that are in effect.
 */
@Command(
        name = "check",
        description =
                "Validate the configuration, and print every setting with its source. An existing cluster keeps the durability and lease settings with which it was created, whatever this prints. Passwords are not printed.",
        mixinStandardHelpOptions = true,
        footer = {"  quorate-agent check", "  quorate-agent check --machine"})
final class CheckCommand implements Callable<Integer> {
    private final CliContext context;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Option(
            names = "--machine",
            description =
                    "Also run the start checks of 'run' on this machine: programs, directories and their owners, ports and password files.")
    private boolean machine;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    CheckCommand(CliContext context) {
        this.context = context;
    }

    @Override
    public Integer call() {
        PrintWriter err = spec.commandLine().getErr();
        Optional<LoadedConfig> loaded = config.read(context.environment(), err);
        if (loaded.isEmpty()) {
            return AgentExit.CONFIGURATION.code();
        }
        List<EffectiveValue> values = loaded.get().values();
        int widest = values.stream().mapToInt(CheckCommand::width).max().orElse(0);
        PrintWriter out = spec.commandLine().getOut();
        for (EffectiveValue value : values) {
            String padding = " ".repeat(widest - width(value));
            out.println(value.path() + ": " + value.value() + padding + "  # " + value.source());
        }
        List<String> failures =
                machine ? context.startChecks().apply(loaded.get().config()) : List.of();
        failures.forEach(err::println);
        return (failures.isEmpty() ? AgentExit.OK : AgentExit.PRECONDITION).code();
    }

    private static int width(EffectiveValue value) {
        return value.path().length() + value.value().length();
    }
}
