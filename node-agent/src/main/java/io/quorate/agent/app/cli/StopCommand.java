package io.quorate.agent.app.cli;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.config.LoadedConfig;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.datadir.UnloggedFiles;
import io.quorate.agent.postgres.slots.SlotFiles;
import io.quorate.agent.service.SlotWait;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code quorate-agent stop}, which stops the whole node and not only the agent. */
@Command(
        name = StopCommand.NAME,
        description =
                "Stop PostgreSQL and the agent on this node only. A primary first switches over to another node, if one can take over. Then PostgreSQL shuts down cleanly, followed by the guards and the agent. The command returns when all of them have exited. Run it as the agent's user or as root. To stop only the agent, for example to restart it, send it a signal instead. To stop the cluster, use 'clusterctl stop'.",
        mixinStandardHelpOptions = true,
        footer = "  quorate-agent stop")
final class StopCommand implements Callable<Integer> {
    static final String NAME = "stop";
    private static final int MIN_TIMEOUT_SECONDS = 1;
    private static final int MAX_TIMEOUT_SECONDS = 3600;

    private static final StopLimit DEFAULT_LIMIT = StopLimit.withoutProgress(Duration.ofSeconds(60));
    private static final Duration SLOT_WAIT = Duration.ofSeconds(25);

    private final CliContext context;

    @Mixin
    private ConfigOption config = new ConfigOption();

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            description =
                    "Kill PostgreSQL if it has not shut down after this many seconds (1 to 3600). By default, the checkpoint and the shutdown continue for as long as they make progress.")
    private Optional<Integer> timeout = Optional.empty();

    @Option(
            names = "--accept-slot-loss",
            description =
                    "Stop a primary even if a logical replication slot is unprotected, or the next primary still lacks a usable copy of a protected slot after 25 seconds. A host shutdown uses this option and must never be refused, so it includes --accept-unlogged-loss.")
    private boolean acceptsSlotLoss;

    @Option(
            names = "--accept-unlogged-loss",
            description = "Stop a primary even if unlogged tables have rows, which the switchover deletes.")
    private boolean acceptsUnloggedLoss;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    StopCommand(CliContext context) {
        this.context = context;
    }

    @Override
    public Integer call() throws InterruptedException {
        if (timeout.filter(seconds -> seconds < MIN_TIMEOUT_SECONDS || seconds > MAX_TIMEOUT_SECONDS)
                .isPresent()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"" + timeout.get() + "\" for --timeout: expected a number of seconds from "
                            + MIN_TIMEOUT_SECONDS + " to " + MAX_TIMEOUT_SECONDS);
        }
        PrintWriter err = spec.commandLine().getErr();
        Optional<AgentConfig> loaded = config.read(context.environment(), err).map(LoadedConfig::config);
        if (loaded.isEmpty()) {
            return AgentExit.CONFIGURATION.code();
        }
        List<String> arguments = new ArrayList<>(List.of(
                NAME,
                "--config",
                config.path(context.environment()).toAbsolutePath().toString()));
        timeout.ifPresent(seconds -> arguments.addAll(List.of("--timeout", seconds.toString())));
        if (acceptsSlotLoss) {
            arguments.add("--accept-slot-loss");
        }
        if (acceptsUnloggedLoss) {
            arguments.add("--accept-unlogged-loss");
        }
        try {
            Optional<Integer> exitCodeAsOwner = new RunAsOwner(loaded.get())
                    .run(config.path(context.environment()), arguments, "nothing to stop", err);
            return exitCodeAsOwner.isPresent() ? exitCodeAsOwner.get() : stop(loaded.get());
        } catch (IOException e) {
            err.println("could not stop this node as user " + System.getProperty("user.name")
                    + ": run this command as the agent's user or as root (" + e + ")");
            return AgentExit.PRECONDITION.code();
        }
    }

    private int stop(AgentConfig agent) throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        Optional<String> refusal = agent.postgres()
                .filter(server -> !acceptsSlotLoss && mayLoseData(server.data()))
                .flatMap(_ -> SlotWait.requestLosses(agent.directories().state(), acceptsUnloggedLoss));
        if (refusal.isPresent()) {
            out.println("the node was not stopped: " + refusal.get());
            return AgentExit.PRECONDITION.code();
        }
        StopLimit limit = timeout.map(seconds -> StopLimit.fixed(Duration.ofSeconds(seconds)))
                .orElse(DEFAULT_LIMIT);
        Duration wait = limit.isFixed()
                ? Collections.min(List.of(SLOT_WAIT, limit.time().dividedBy(2)))
                : SLOT_WAIT;
        Optional<String> loss = SlotWait.request(
                agent.directories().state(),
                wait,
                agent.postgres().filter(server -> mayServeSlots(server.data())).isPresent(),
                out::println);
        if (loss.isPresent() && !acceptsSlotLoss) {
            out.println("the node was not stopped, because " + loss.get()
                    + "; try again, run 'clusterctl slot protect' if a slot lacks a copy, or add --accept-slot-loss");
            return AgentExit.PRECONDITION.code();
        }
        loss.ifPresent(reason -> out.println("warning: stopping although " + reason));
        boolean isStopped = context.dataDirectories().stop(agent, limit, out::println);
        return (isStopped ? AgentExit.OK : AgentExit.PRECONDITION).code();
    }

    private boolean mayLoseData(Path data) {
        return mayServeSlots(data) || (!acceptsUnloggedLoss && mayHaveUnloggedRows(data));
    }

    /** Returns false on a standby, whose unlogged tables have no pages, so that they never prevent its stop. */
    private static boolean mayHaveUnloggedRows(Path data) {
        try {
            return !Files.notExists(data.resolve("postmaster.pid"))
                    && !UnloggedFiles.databasesWithPages(data).isEmpty();
        } catch (IOException unknown) {
            return true;
        }
    }

    private static boolean mayServeSlots(Path data) {
        try {
            return !Files.notExists(data.resolve("postmaster.pid"))
                    && !new SlotFiles(data, DurableFiles.ofAgent()).userSlots().isEmpty();
        } catch (IOException unknown) {
            return true;
        }
    }
}
