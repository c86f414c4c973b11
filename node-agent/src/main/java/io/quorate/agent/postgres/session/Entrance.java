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
 * Gets the agent into its server by the first way that is open, and tells people when that is not the usual one. Only a refusal leads to the
 * next way: who gets no answer at one door has found a server that does not answer. Thread-safe.
 */
final class Entrance {
    /** Each attempt that is refused leaves a line in the server's log. */
    private static final Duration DETOUR = Duration.ofSeconds(10);

    private static final String TOPIC = "entrance";

    private final List<EntryWay> ways;
    private final Problems problems;
    private Optional<EntryWay> detour = Optional.empty();
    private Deadline endOfDetour = Deadline.in(Duration.ZERO);

    /** @param ways the usual one first */
    Entrance(List<EntryWay> ways, Problems problems) {
        this.ways = ways;
        this.problems = problems;
    }

    /** What is behind one of the ways. */
    @FunctionalInterface
    interface Door {
        ServerSession open(EntryWay way) throws SQLException;
    }

    /** @throws RefusedByServer what was said at the first door, when all are closed */
    ServerSession enter(Door door) throws SQLException {
        Optional<EntryWay> known = known();
        if (known.isPresent()) {
            try {
                return door.open(known.get());
            } catch (RefusedByServer closedMeanwhile) {
                // All are tried.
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
