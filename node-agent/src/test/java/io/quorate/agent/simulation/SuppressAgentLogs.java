package io.quorate.agent.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.LoggerFactory;

/**
 * Disables agent logging, because thousands of runs would produce gigabytes of output. {@code -Dsimulation.log=true}
 * keeps it enabled.
 */
final class SuppressAgentLogs implements BeforeAllCallback, AfterAllCallback {
    private static final List<String> VERBOSE_LOGGERS =
            List.of("io.quorate.agent.core.loop", "io.quorate.agent.core.fencing");

    @Override
    public void beforeAll(ExtensionContext context) {
        if (!Boolean.getBoolean("simulation.log")) {
            VERBOSE_LOGGERS.forEach(name -> logger(name).setLevel(Level.OFF));
        }
    }

    @Override
    @SuppressWarnings("NullAway") // Logback uses null to mean that the level is inherited.
    public void afterAll(ExtensionContext context) {
        VERBOSE_LOGGERS.forEach(name -> logger(name).setLevel(null));
    }

    private static Logger logger(String name) {
        return (Logger) LoggerFactory.getLogger(name);
    }
}
