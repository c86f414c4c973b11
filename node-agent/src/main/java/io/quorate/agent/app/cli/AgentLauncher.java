package io.quorate.agent.app.cli;

import io.quorate.agent.config.ConfigSource;
import java.time.Duration;
import java.util.Optional;

/** Runs an agent until it stops. */
@FunctionalInterface
public interface AgentLauncher {

    /**
     * Runs the agent and blocks until it stops.
     *
     * @param source the origin of a validated configuration for which the start checks have passed
     * @param isBootstrap true for the very first start of the cluster
     * @param bootstrapTimeout how long the first start waits for the other nodes; empty to wait indefinitely
     * @return the exit code of the process, see {@link io.quorate.agent.config.AgentExit}
     */
    int run(ConfigSource source, boolean isBootstrap, Optional<Duration> bootstrapTimeout);
}
