package io.quorate.agent.node;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.AgentExit;
import io.quorate.agent.observation.StopLimit;
import io.quorate.agent.recovery.RecoveryRefusal;
import io.quorate.agent.recovery.RecoveryWork;
import io.quorate.agent.service.AgentLock;
import io.quorate.agent.service.StopCall;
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
final class StopWork {
    /**
     * How long to keep trying to reach an agent that holds the lock. An agent does not listen for requests while it is
     * starting or exiting.
     */
    private static final Duration LONGEST_SILENCE = Duration.ofSeconds(20);

    private static final Duration LOOK = Duration.ofMillis(100);

    private final AgentConfig config;
    private final Path guardScript;
    private final Consumer<String> news;
    private boolean hasTold;

    /**
     * Creates the stop procedure for a node.
     *
     * @param news receives progress messages for the operator
     */
    StopWork(AgentConfig config, Path guardScript, Consumer<String> news) {
        this.config = config;
        this.guardScript = guardScript;
        this.news = news;
    }

    /** Stops the node, and returns true if none of its processes is running any more. */
    boolean run(StopLimit limit) throws IOException, InterruptedException {
        Path state = config.directories().state();
        if (Files.notExists(state)) {
            tell("nothing to stop: node " + config.node() + " was never started on this machine");
            return true;
        }
        long start = System.nanoTime();
        while (System.nanoTime() - start < LONGEST_SILENCE.toNanos()) {
            Optional<AgentLock> alone = AgentLock.tryTake(state);
            if (alone.isPresent()) {
                try {
                    return endWithoutAgent(limit);
                } finally {
                    alone.get().close();
                }
            }
            switch (new StopCall(state).ask(limit, this::tell)) {
                case STOPPED -> {
                    return true;
                }
                case FAILED -> {
                    return false;
                }
                case BROKEN_OFF -> start = System.nanoTime();
                case NO_AGENT -> {}
            }
            TimeUnit.MILLISECONDS.sleep(LOOK.toMillis());
        }
        tell("the agent of node " + config.node() + " is running but does not accept the stop request: see the agent log");
        return false;
    }

    private boolean endWithoutAgent(StopLimit limit) throws IOException, InterruptedException {
        try {
            if (new RecoveryWork(config).isAgentRunning()) {
                tell(
                        "the running agent is an older version that cannot stop its node: restart the agent, then run this command again");
                return false;
            }
        } catch (RecoveryRefusal notKnown) {
            tell("could not determine whether an agent is running: " + notKnown.getMessage());
            return false;
        }
        Optional<AgentExit> released = new ReleasedNode(config, this::tell).end();
        if (released.isPresent()) {
            return released.get() != AgentExit.PRECONDITION;
        }
        Optional<String> left = new NodeEnd(config, guardScript, this::tell).run(limit);
        left.ifPresent(this::tell);
        if (!hasTold) {
            tell("nothing to stop: no process of node " + config.node() + " is running");
        } else {
            tell("no agent is running; a service manager may restart the agent unless you also stop the service");
        }
        return left.isEmpty();
    }

    private void tell(String what) {
        hasTold = true;
        news.accept(what);
    }
}
