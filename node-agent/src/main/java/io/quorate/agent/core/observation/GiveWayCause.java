package io.quorate.agent.core.observation;

import java.time.Duration;

/** Why a primary kills its server and leaves the election to its standbys. */
public enum GiveWayCause {
    BLOCKED_PORT(600, 10),
    /** The killed processes exit only when their flushes have completed, so the election can begin later. */
    DEFECTIVE_DISK(3600, 20);

    private final int intervalSeconds;
    private final int electionSeconds;

    GiveWayCause(int intervalSeconds, int electionSeconds) {
        this.intervalSeconds = intervalSeconds;
        this.electionSeconds = electionSeconds;
    }

    /** Returns the minimum time between two such failovers in a cluster. */
    public Duration minInterval() {
        return Duration.ofSeconds(intervalSeconds);
    }

    /** Returns how long the standbys have to elect one of themselves, before the former primary takes part. */
    public Duration electionTimeout() {
        return Duration.ofSeconds(electionSeconds);
    }
}
