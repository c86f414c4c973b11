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
final class Entrance {
    /**
     * How long a fallback method is preferred before the usual one is tried again. Each rejected attempt adds a line to
     * the server log.
     */
    private static final Duration DETOUR = Duration.ofSeconds(10);

    private static final String TOPIC = "entrance";

    private final List<EntryWay> ways;
    private final Problems problems;
    private Optional<EntryWay> detour = Optional.empty();
    private Deadline endOfDetour = Deadline.in(Duration.ZERO);

    /**
     * Creates a fallback chain.
     *
     * @param ways the login methods, with the usual one first
     */
    Entrance(List<EntryWay> ways, Problems problems) {
        this.ways = ways;
        this.problems = problems;
    }

    /** Opens a session with a given login method. */
    @FunctionalInterface
    interface Door {
        ServerSession open(EntryWay way) throws SQLException;
    }

    /**
     * Opens a session with the first login method that the server accepts.
     *
     * @throws RefusedByServer the rejection of the first method, if all methods are rejected
     */
    ServerSession enter(Door door) throws SQLException {
        Optional<EntryWay> known = known();
        if (known.isPresent()) {
            try {
                return door.open(known.get());
            } catch (RefusedByServer closedMeanwhile) {
                // Fall through and try all methods.
            }
        }
        return enterAnew(door);
    }

    private ServerSession enterAnew(Door door) throws SQLException {
        EntryWay usual = ways.get(0);
        List<EntryWay> left = new ArrayList<>(ways);
        Optional<RefusedByServer> first = Optional.empty();
        while (!left.isEmpty()) {
            EntryWay way = left.get(0);
            try {
                ServerSession session = door.open(way);
                entered(way, first.map(refusal -> EntryProblem.goesOn(usual, refusal, way)));
                return session;
            } catch (RefusedByServer refusal) {
                first = first.or(() -> Optional.of(refusal));
                left.removeIf(other -> other.isClosedWith(way, refusal));
            }
        }
        RefusedByServer refusal = first.orElseThrow();
        entered(usual, Optional.of(EntryProblem.isShutOut(usual, refusal)));
        throw refusal;
    }

    private synchronized Optional<EntryWay> known() {
        return endOfDetour.hasPassed() ? Optional.empty() : detour;
    }

    private synchronized void entered(EntryWay way, Optional<String> problem) {
        detour = Optional.of(way).filter(taken -> !taken.equals(ways.get(0)));
        endOfDetour = Deadline.in(DETOUR);
        problems.report(TOPIC, ProblemCode.AGENT_LOGIN_REFUSED, problem.stream().toList());
    }
}
