package io.quorate.agent.app.bootstrap;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Pauses the bootstrap between two rounds of probes. */
@FunctionalInterface
public interface BootstrapSleeper {
    BootstrapSleeper SLEEP = pause -> TimeUnit.NANOSECONDS.sleep(pause.toNanos());

    /**
     * Waits for the given time.
     *
     * @throws InterruptedException if the agent is shutting down, in which case it has not bootstrapped or joined a
     *     cluster
     */
    void pause(Duration pause) throws InterruptedException;
}
