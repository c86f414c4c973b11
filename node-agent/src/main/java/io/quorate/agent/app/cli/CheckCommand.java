package io.quorate.agent.app.cli;

import io.quorate.agent.config.ActiveSettings;
import io.quorate.agent.config.ActiveSettings.Difference;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.config.LoadedConfig.EffectiveValue;
import io.quorate.agent.config.StartChecks;
import io.quorate.agent.service.AgentLock;
import io.quorate.consensus.ratis.RaftDirectory;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Implements {@code quorate-agent check}, which validates the configuration and prints the settings, with a note for each that is not in effect.
 */
@Command(
        name = "check",
        description =
                "Validate the configuration, and print every setting with its source. A note shows the active value of each setting that is not in effect, such as a durability that was edited after the cluster was created. Passwords are not printed. For the health of the cluster, use 'clusterctl check'.",
        mixinStandardHelpOptions = true,
        footer = {"  quorate-agent check", "  quorate-agent check --machine"})
final class CheckCommand implements Callable<Integer> {
    private static final String UNKNOWN = "note: could not compare the settings with the active values: ";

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
    public Integer call() throws InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        Optional<LoadedConfig> loaded = config.read(context.environment(), err);
        if (loaded.isEmpty()) {
            return AgentExit.CONFIGURATION.code();
        }
        if (!machine) {
            return check(loaded.get(), err);
        }
        // The start checks depend on the user, so root runs them as the agent's user.
        Path file = config.path(context.environment()).toAbsolutePath();
        List<String> arguments = List.of(spec.name(), "--machine", "--config", file.toString());
        try {
            return new RunAsOwner(loaded.get().config())
                    .runOnAnyNode(file, arguments, err)
                    .orElseGet(() -> check(loaded.get(), err));
        } catch (IOException e) {
            err.println("could not determine the agent's user: run this command as that user (" + e + ")");
            return AgentExit.PRECONDITION.code();
        }
    }

    private int check(LoadedConfig loaded, PrintWriter err) {
        List<EffectiveValue> values = loaded.values();
        int widest = values.stream().mapToInt(CheckCommand::width).max().orElse(0);
        List<Difference> differences = differences(loaded, err);
        PrintWriter out = spec.commandLine().getOut();
        for (EffectiveValue value : values) {
            String padding = " ".repeat(widest - width(value));
            out.println(value.path() + ": " + value.value() + padding + "  # " + value.source()
                    + differences.stream()
                            .filter(difference -> difference.path().equals(value.path()))
                            .map(difference -> "; not in effect, active value: " + difference.active())
                            .collect(Collectors.joining()));
        }
        differences.forEach(difference -> err.println("note: " + difference.message()));
        AgentConfig checked = loaded.config();
        List<String> failures = new ArrayList<>();
        StartChecks.certificateFailure(checked).ifPresent(failures::add);
        if (machine && isAgentRunning(checked, err)) {
            Set<String> changed = differences.stream().map(Difference::path).collect(Collectors.toSet());
            err.println("note: the agent is running, so the ports that it is using were not checked");
            failures.addAll(StartChecks.failuresOfRunningNode(checked, changed));
            StartChecks.warningsOfRunningNode(checked, changed).forEach(warning -> err.println("warning: " + warning));
        } else if (machine) {
            failures.addAll(context.startChecks().apply(checked));
            StartChecks.warnings(checked).forEach(warning -> err.println("warning: " + warning));
        }
        failures.forEach(err::println);
        return (failures.isEmpty() ? AgentExit.OK : AgentExit.PRECONDITION).code();
    }

    private static boolean isAgentRunning(AgentConfig config, PrintWriter err) {
        try {
            return AgentLock.isHeld(config.directories().state());
        } catch (IOException e) {
            err.println("note: could not determine whether the agent is running and is using its ports: " + e);
            return false;
        }
    }

    /** Compares the configuration with the values that the agent has stored, and prints a note if they are unknown. */
    private static List<Difference> differences(LoadedConfig loaded, PrintWriter err) {
        AgentConfig.Directories directories = loaded.config().directories();
        try {
            Optional<ActiveSettings> active = ActiveSettings.read(directories.state());
            if (active.isEmpty()
                    && !new RaftDirectory(directories.raft(), loaded.config().cluster(), "").isUnused()) {
                err.println(UNKNOWN + "the agent has not stored them yet; it does so within seconds of its start");
            }
            return active.map(values -> values.differences(loaded)).orElse(List.of());
        } catch (IOException e) {
            err.println(UNKNOWN + e + "; run this command as root or as the agent's user");
            return List.of();
        }
    }

    private static int width(EffectiveValue value) {
        return value.path().length() + value.value().length();
    }
}
