package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.common.host.FailureText;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A command that reads the agent configuration file and then works as the agent's user. */
abstract class OwnerCommand implements Callable<Integer> {
    private final CliContext context;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    OwnerCommand(CliContext context) {
        this.context = context;
    }

    /** Does the work, and returns the messages for the operator. */
    abstract List<String> run(AgentConfig agent) throws IOException, InterruptedException;

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        Optional<AgentConfig> agent = config.read(context.environment(), err).map(LoadedConfig::config);
        if (agent.isEmpty()) {
            return AgentExit.CONFIGURATION.code();
        }
        try {
            Optional<Integer> exitCodeAsOwner = new RunAsOwner(agent.get())
                    .runOnAnyNode(
                            config.path(context.environment()),
                            spec.root().commandLine().getParseResult().expandedArgs(),
                            err);
            if (exitCodeAsOwner.isEmpty()) {
                run(agent.get()).forEach(spec.commandLine().getOut()::println);
            }
            return exitCodeAsOwner.orElse(AgentExit.OK.code());
        } catch (IOException e) {
            err.println(spec.name() + " failed: " + (e instanceof FileSystemException ? e : FailureText.of(e)));
            return AgentExit.PRECONDITION.code();
        }
    }
}
