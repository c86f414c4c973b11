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

/** Has the agent on this machine stop its node, and does it itself where none runs, or where it has just ended. */
final class StopWork {
    /** An agent that is starting does not listen yet, one that is ending no more. */
    private static final Duration LONGEST_SILENCE = Duration.ofSeconds(20);

    private static final Duration LOOK = Duration.ofMillis(100);

    private final AgentConfig config;
    private final Path guardScript;
    private final Consumer<String> news;
    private boolean hasTold;

    /** @param news gets what happens, in words for people */
    StopWork(AgentConfig config, Path guardScript, Consumer<String> news) {
        this.config = config;
        this.guardScript = guardScript;
        this.news = news;
    }

    /** True when nothing of the node runs any more. */
    boolean run(StopLimit limit) throws IOException, InterruptedException {
        Path state = config.directories().state();
        if (Files.notExists(state)) {
            tell("nothing runs: " + config.node() + " was never started here");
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
        tell("an agent of " + config.node() + " runs, and does not take the order: its log tells why");
        return false;
    }

    private boolean endWithoutAgent(StopLimit limit) throws IOException, InterruptedException {
        try {
            if (new RecoveryWork(config).isAgentRunning()) {
                tell(
                        "the agent that runs is one of an earlier release, which cannot stop its node: start it again, then"
                                + " repeat this");
                return false;
            }
        } catch (RecoveryRefusal notKnown) {
            tell("whether an agent runs is not known: " + notKnown.getMessage());
            return false;
        }
        Optional<AgentExit> released = new ReleasedNode(config, this::tell).end();
        if (released.isPresent()) {
            return released.get() != AgentExit.PRECONDITION;
        }
        Optional<String> left = new NodeEnd(config, guardScript, this::tell).run(limit);
        left.ifPresent(this::tell);
        if (!hasTold) {
            tell("nothing of " + config.node() + " runs");
        } else {
            tell("no agent runs; whatever starts it by itself may do so again, if it is not stopped, too");
        }
        return left.isEmpty();
    }

    private void tell(String what) {
        hasTold = true;
        news.accept(what);
    }
}
