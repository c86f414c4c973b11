package io.quorate.agent.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.detach.ReleaseFile;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code quorate-agent run}: the agent itself. */
@Command(
        name = RunCommand.NAME,
        description = "Runs the agent until it is stopped.",
        mixinStandardHelpOptions = true,
        footer = "  quorate-agent run --config /etc/quorate/quorate-agent.yaml")
final class RunCommand implements Callable<Integer> {
    static final String NAME = "run";

    private static final String TIMEOUT = "--bootstrap-timeout";
    private static final Pattern SECONDS = Pattern.compile("[1-9][0-9]{0,6}");

    private final Surroundings surroundings;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Option(
            names = "--bootstrap",
            description =
                    "The very first start of a new cluster, given on every node. Never for a node that lost its disks:"
                            + " that one is taken in as a new member.")
    private boolean bootstrap;

    @Option(
            names = TIMEOUT,
            paramLabel = "SECONDS",
            description = "How long the first start waits for the other nodes. Standard: until they are there.")
    private @Nullable String timeout;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    RunCommand(Surroundings surroundings) {
        this.surroundings = surroundings;
    }

    @Override
    public Integer call() {
        Optional<Duration> patience = Optional.ofNullable(timeout).map(this::seconds);
        PrintWriter err = spec.commandLine().getErr();
        Optional<LoadedConfig> loaded = config.read(surroundings.environment(), err);
        if (loaded.isEmpty()) {
            return AgentExit.CONFIGURATION.code();
        }
        AgentConfig checked = loaded.get().config();
        // Where the cluster has ended, the owner's server may have taken what an agent needs.
        List<String> failures = new ReleaseFile(checked.directories().state()).isThere()
                ? List.of()
                : surroundings.startChecks().apply(checked);
        if (!failures.isEmpty()) {
            failures.forEach(err::println);
            return AgentExit.PRECONDITION.code();
        }
        return surroundings.launcher().run(checked, bootstrap, patience);
    }

    private Duration seconds(String text) {
        if (!SECONDS.matcher(text).matches()) {
            throw new ParameterException(
                    spec.commandLine(), TIMEOUT + " is '" + text + "': allowed is a number of seconds, 1 to 9999999");
        }
        return Duration.ofSeconds(Long.parseLong(text));
    }
}
