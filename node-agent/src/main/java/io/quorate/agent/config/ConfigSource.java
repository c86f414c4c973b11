package io.quorate.agent.config;

import java.nio.file.Path;
import java.util.Map;

/**
 * The origin of a running agent's configuration, which allows it to detect later edits.
 *
 * @param atStart the configuration that the agent was started with
 */
public record ConfigSource(Path file, Map<String, String> environment, LoadedConfig atStart) {
    public ConfigSource {
        environment = Map.copyOf(environment);
    }

    /**
     * Reads the configuration that the next start would use.
     *
     * @throws ConfigException with a message for every problem
     */
    public LoadedConfig readAgain() throws ConfigException {
        return ConfigFile.read(file, environment);
    }
}
