package io.quorate.agent.app.node;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.core.observation.StopLimit;
import io.quorate.agent.feature.quorumrecovery.RecoveryOrders;
import io.quorate.agent.feature.quorumrecovery.RecoveryRefusal;
import io.quorate.agent.service.AgentLock;
import io.quorate.agent.service.StopClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Implements {@code quorate-agent stop}. It asks the local agent to stop the node, and stops the node itself if no
 * agent is running or the agent has just exited.
 */
final class NodeStopper {
    /**
     * How long to keep trying to reach an agent that holds the lock. An agent does not listen for requests while it is
     * starting or exiting.
     */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final AgentConfig config;
    private final Path guardScript;
    private final Consumer<String> progress;
    private boolean hasReported;

    /**
     * Creates the stop procedure for a node.
     *
     * @param progress receives progress messages for the operator
     */
    NodeStopper(AgentConfig config, Path guardScript, Consumer<String> progress) {
        this.config = config;
        this.guardScript = guardScript;
        this.progress = progress;
    }

    /** Stops the node, and returns true if none of its processes is running any more. */
    boolean run(StopLimit limit) throws IOException, InterruptedException {
        Path state = config.directories().state();
        if (Files.notExists(state)) {
            report("nothing to stop: node " + config.node() + " was never started on this machine");
            return true;
        }
        long start = System.nanoTime();
        while (System.nanoTime() - start < CONNECT_TIMEOUT.toNanos()) {
            Optional<AgentLock> agentLock = AgentLock.tryAcquire(state);
            if (agentLock.isPresent()) {
                try {
                    return stopWithoutAgent(limit);
                } finally {
                    agentLock.get().close();
                }
            }
            switch (new StopClient(state).requestStop(limit, this::report)) {
                case STOPPED -> {
                    return true;
                }
                case FAILED -> {
                    return false;
                }
                case BROKEN_OFF -> start = System.nanoTime();
                case NO_AGENT -> {}
            }
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL.toMillis());
        }
        report("the agent of node " + config.node()
                + " is running but does not accept the stop request: see the agent log");
        return false;
    }

    private boolean stopWithoutAgent(StopLimit limit) throws IOException, InterruptedException {
        try {
            if (new RecoveryOrders(config).isAgentRunning()) {
                report(
                        "the running agent is an older version that cannot stop its node: restart the agent, then run this command again");
                return false;
            }
        } catch (RecoveryRefusal notKnown) {
            report("could not determine whether an agent is running: " + notKnown.getMessage());
            return false;
        }
        Optional<AgentExit> detached = new DetachedNode(config, this::report).finish();
        if (detached.isPresent()) {
            return detached.get() != AgentExit.PRECONDITION;
        }
        Optional<String> failure = new NodeShutdown(config, guardScript, this::report).run(limit);
        failure.ifPresent(this::report);
        if (!hasReported) {
            report("nothing to stop: no process of node " + config.node() + " is running");
        } else {
            report("no agent is running; a service manager may restart the agent unless you also stop the service");
        }
        return failure.isEmpty();
    }

    private void report(String what) {
        hasReported = true;
        progress.accept(what);
    }
}
