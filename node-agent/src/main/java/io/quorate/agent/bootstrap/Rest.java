package io.quorate.agent.bootstrap;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** How a founding waits between two questions. */
@FunctionalInterface
public interface Rest {
    Rest SLEEP = pause -> TimeUnit.NANOSECONDS.sleep(pause.toNanos());

    /** @throws InterruptedException when the agent is to end: nothing has been founded or joined then */
    void pause(Duration pause) throws InterruptedException;
}
