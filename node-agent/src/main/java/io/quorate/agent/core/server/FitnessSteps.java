package io.quorate.agent.core.server;

import io.quorate.agent.core.observation.Fitness;
import io.quorate.agent.core.observation.FitnessMemory;

/** Gives the control loop what it needs to keep a node from giving wrong data. Only {@link #judge} blocks. */
public interface FitnessSteps {
    /** Returns this node's latest findings, which can be newer than its last status report. */
    Fitness own();

    /**
     * Determines the platform of the running server, unless that has been done since it started. Runs on the operation thread, for a few
     * seconds at most. A failure leaves the earlier findings in place, and the periodic check continues.
     */
    void judge();

    FitnessMemory remembered();

    /** Replaces the memory at once, and stores it in the background. */
    void remember(FitnessMemory memory);

    /** Determines whether {@link PostgresServer#follow} closes the server to clients instead of opening it. */
    void withholdReads(boolean isWithheld);
}
