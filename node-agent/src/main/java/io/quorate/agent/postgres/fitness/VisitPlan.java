package io.quorate.agent.postgres.fitness;

import io.quorate.agent.postgres.fitness.DatabaseState.Urgency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Chooses the databases to visit, and limits the processor time that the visits take. This class is not thread-safe. */
final class VisitPlan {

    /** The time between two turns. It is a little shorter than the period of the task, so that each idle run is a turn. */
    static final Duration TURN = Duration.ofMillis(9500);

    /** The time between two visits to databases in which a login adds to the server log. */
    private static final Duration NOISY_TURN = Duration.ofMinutes(1);

    /** The time between two additional visits that check whether a defect has been repaired. */
    private static final Duration REPAIR_TURN = Duration.ofSeconds(19);

    /** The visits out of turn that may follow each other quickly. Once they are used up, each turn allows a few more. */
    private static final int BURST = 30;

    private static final int PER_TURN = 3;
    private static final int PER_PASS = 4;

    private int allowance = BURST;
    private long nextTurn;
    private long nextNoisyTurn;
    private long nextRepairTurn;

    VisitPlan(long now) {
        nextTurn = now;
        nextNoisyTurn = now + NOISY_TURN.toNanos();
        nextRepairTurn = now;
    }

    boolean isTurn(long now) {
        return now - nextTurn >= 0;
    }

    /** Begins a turn if one is due, and returns true in that case. */
    boolean beginTurn(long now) {
        if (!isTurn(now)) {
            return false;
        }
        nextTurn = now + TURN.toNanos();
        allowance = Math.min(BURST, allowance + PER_TURN);
        return true;
    }

    /** Returns true if a pass before the next turn would have something to do. */
    boolean hasUrgentWork(Collection<DatabaseState> states) {
        return states.stream()
                .anyMatch(state -> state.awaitsConfirmation() || (allowance > 0 && isUrgent(state, false)));
    }

    /** A visit that had no result is repeated only in a turn, so that a struggling server is left alone. */
    private static boolean isUrgent(DatabaseState state, boolean isTurn) {
        return state.urgency() != Urgency.NONE && state.mayBeVisited() && (isTurn || !state.wasInconclusive());
    }

    /** Returns the next databases that need a visit out of turn: the most urgent first, and then those with the oldest results. */
    static List<DatabaseState> urgent(Collection<DatabaseState> states, boolean isTurn) {
        return states.stream()
                .filter(state -> isUrgent(state, isTurn))
                .sorted(Comparator.comparing(DatabaseState::urgency).thenComparingLong(DatabaseState::readAt))
                .limit(PER_PASS)
                .toList();
    }

    /** Returns the databases to visit in this pass, given the names of those with a defect. */
    List<DatabaseState> choose(
            Collection<DatabaseState> states, boolean isTurn, Set<String> defective, HostLocales locales, long now) {
        List<DatabaseState> chosen =
                new ArrayList<>(urgent(states, isTurn).stream().limit(allowance).toList());
        allowance -= chosen.size();
        if (!isTurn) {
            return chosen;
        }
        Predicate<DatabaseState> isQuiet = state -> !state.isNoisy(locales);
        if (chosen.size() < PER_TURN) {
            oldest(states, chosen, isQuiet).ifPresent(chosen::add);
        }
        if (now - nextRepairTurn >= 0) {
            nextRepairTurn = now + REPAIR_TURN.toNanos();
            oldest(
                            states,
                            chosen,
                            isQuiet.and(
                                    state -> defective.contains(state.database().name())))
                    .ifPresent(chosen::add);
        }
        if (now - nextNoisyTurn >= 0) {
            nextNoisyTurn = now + NOISY_TURN.toNanos();
            oldest(states, chosen, isQuiet.negate()).ifPresent(chosen::add);
        }
        return chosen;
    }

    private static Optional<DatabaseState> oldest(
            Collection<DatabaseState> states, List<DatabaseState> chosen, Predicate<DatabaseState> condition) {
        return states.stream()
                .filter(state -> state.mayBeVisited() && !chosen.contains(state) && condition.test(state))
                .min(Comparator.comparingLong(DatabaseState::attemptedAt));
    }
}
