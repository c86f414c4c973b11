package io.quorate.agent.postgres.session;

import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.common.ProblemCode;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Connects the agent to its server with the first login method that works, and reports a problem if that is not the
 * usual method. Only a rejection leads to the next method: a missing response means that the server is unresponsive.
 * This class is thread-safe.
 */
final class LoginFallback {
    /**
     * How long a fallback method is preferred before the usual one is tried again. Each rejected attempt adds a line to
     * the server log.
     */
    private static final Duration FALLBACK_DURATION = Duration.ofSeconds(10);

    private static final String TOPIC = "entrance";

    private final List<LoginMethod> methods;
    private final Problems problems;
    private Optional<LoginMethod> fallback = Optional.empty();
    private Deadline fallbackExpiry = Deadline.in(Duration.ZERO);

    /**
     * Creates a fallback chain.
     *
     * @param methods the login methods, with the usual one first
     */
    LoginFallback(List<LoginMethod> methods, Problems problems) {
        this.methods = methods;
        this.problems = problems;
    }

    /** Opens a session with a given login method. */
    @FunctionalInterface
    interface Connector {
        ServerSession open(LoginMethod method) throws SQLException;
    }

    /**
     * Opens a session with the first login method that the server accepts.
     *
     * @throws RefusedByServer the rejection of the first method, if all methods are rejected
     */
    ServerSession connect(Connector connector) throws SQLException {
        Optional<LoginMethod> recentFallback = recentFallback();
        if (recentFallback.isPresent()) {
            try {
                return connector.open(recentFallback.get());
            } catch (RefusedByServer closedMeanwhile) {
                // Fall through and try all methods.
            }
        }
        return tryAllMethods(connector);
    }

    private ServerSession tryAllMethods(Connector connector) throws SQLException {
        LoginMethod usual = methods.get(0);
        List<LoginMethod> remaining = new ArrayList<>(methods);
        Optional<RefusedByServer> first = Optional.empty();
        while (!remaining.isEmpty()) {
            LoginMethod method = remaining.get(0);
            try {
                ServerSession session = connector.open(method);
                recordResult(method, first.map(refusal -> LoginProblem.usingFallback(usual, refusal, method)));
                return session;
            } catch (RefusedByServer refusal) {
                first = first.or(() -> Optional.of(refusal));
                remaining.removeIf(other -> other.isRuledOutBy(method, refusal));
            }
        }
        RefusedByServer refusal = first.orElseThrow();
        recordResult(usual, Optional.of(LoginProblem.lockedOut(usual, refusal)));
        throw refusal;
    }

    private synchronized Optional<LoginMethod> recentFallback() {
        return fallbackExpiry.hasPassed() ? Optional.empty() : fallback;
    }

    private synchronized void recordResult(LoginMethod method, Optional<String> problem) {
        fallback = Optional.of(method).filter(taken -> !taken.equals(methods.get(0)));
        fallbackExpiry = Deadline.in(FALLBACK_DURATION);
        problems.report(TOPIC, ProblemCode.AGENT_LOGIN_REFUSED, problem.stream().toList());
    }
}
