package io.quorate.agent.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.quorate.agent.core.loop.AgentLoop;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

/**
 * A log appender that finds out which rules fire by reading the decisions that the agents log, and adds them to the
 * simulation trace.
 */
final class RuleTraceAppender extends AppenderBase<ILoggingEvent> {
    private static final List<Logger> RULE_LOGGERS =
            List.of(logger(AgentLoop.class.getName()), logger("io.quorate.agent.core.loop.Coordinator"));

    /**
     * Matches an action that is a command with its arguments. Any other action is a reason to wait or concerns only
     * Raft.
     */
    private static final Pattern COMMAND = Pattern.compile("[A-Z][A-Za-z]+\\[|transfer ");

    /** Rules that are left out of the trace, because the trace already shows their effects. */
    private static final Set<String> NOT_TRACED = Set.of("N10", "N11", "N51", "C01");

    /** Rules that are traced only the first time they fire in a run, because their steps are traced individually. */
    private static final Set<String> TRACED_ONCE = Set.of("N22");

    /** Rules that are logged again for each election promise that arrives. */
    private static final Set<String> LOGGED_PER_PROMISE = Set.of("C08");

    private final ScenarioTrace trace;
    private final Map<String, String> last = new HashMap<>();
    private final Set<String> fired = new HashSet<>();

    RuleTraceAppender(ScenarioTrace trace) {
        this.trace = trace;
        start();
        RULE_LOGGERS.forEach(ruleLogger -> {
            ruleLogger.setLevel(Level.INFO);
            ruleLogger.setAdditive(false);
            ruleLogger.addAppender(this);
        });
    }

    private static Logger logger(String name) {
        return (Logger) LoggerFactory.getLogger(name);
    }

    @Override
    protected void append(ILoggingEvent line) {
        Optional<String> rule = value(line, "rule").filter(id -> !NOT_TRACED.contains(id));
        String node = value(line, "node").orElse("");
        // A failed proposal logs its rule a second time.
        if (rule.isEmpty() || value(line, "action").isEmpty() || !trace.hasBegun()) {
            return;
        }
        boolean isRepeated = rule.get().equals(last.put(node + rule.get().charAt(0), rule.get()));
        boolean isNew = fired.add(node + rule.get());
        if ((TRACED_ONCE.contains(rule.get()) && !isNew) || (LOGGED_PER_PROMISE.contains(rule.get()) && isRepeated)) {
            return;
        }
        trace.add(node, rule.get().startsWith("C") ? asCoordinator(rule.get(), line) : describe(rule.get(), line));
    }

    private static String asCoordinator(String rule, ILoggingEvent line) {
        String action = value(line, "action").orElse("");
        boolean isCommand = COMMAND.matcher(action).lookingAt();
        return "as coordinator, " + describe(rule, line) + (isCommand ? "" : " (" + action + ")");
    }

    private static String describe(String rule, ILoggingEvent line) {
        return "rule " + rule + ": " + line.getMessage();
    }

    private static Optional<String> value(ILoggingEvent line, String key) {
        List<KeyValuePair> pairs = Objects.requireNonNullElse(line.getKeyValuePairs(), List.of());
        return pairs.stream()
                .filter(pair -> pair.key.equals(key))
                .map(pair -> String.valueOf(pair.value))
                .findFirst();
    }

    /** Detaches this appender from the loggers. */
    @SuppressWarnings("NullAway") // Logback uses null for "inherit the level"
    void close() {
        RULE_LOGGERS.forEach(ruleLogger -> {
            ruleLogger.detachAppender(this);
            ruleLogger.setAdditive(true);
            ruleLogger.setLevel(null);
        });
        stop();
    }
}
