package io.quorate.agent.core.fencing;

import io.quorate.agent.os.scheduling.ProtectionMethod;
import java.time.Duration;
import java.util.Optional;

/**
 * Describes how the load of the running server can affect fencing.
 *
 * @param method how the agent is protected; empty if the agent is not protected, or if none of its guards is
 * @param processes how many processes the estimate allows for
 * @param stopTime see {@link ServerStopTime}
 */
public record LoadReport(Optional<ProtectionMethod> method, int processes, Duration stopTime) {

    /** Returns the note for {@code clusterctl status}, if the node is not protected. */
    public Optional<String> warning() {
        long seconds = stopTime.plusMillis(999).toSeconds();
        return method.isPresent()
                ? Optional.empty()
                : Optional.of("the agent is not protected from PostgreSQL's CPU load"
                        + ": an overloaded server can lose its lease, and fencing it can take " + seconds
                        + " s (see repair/overload.md in the manual)");
    }
}
