package io.quorate.consensus.command;

import io.quorate.consensus.model.LoggedDecision;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Limits the number of decisions in one command, so that Raft log entries stay small. */
public final class DecisionBatch {
    private static final int MAX_DECISIONS = 20;

    /** The longest possible decision uses about half of this limit. */
    private static final int MAX_CHARACTERS = 16_000;

    private DecisionBatch() {}

    /** Returns as many decisions from the start of the collection as fit into one command. */
    public static List<LoggedDecision> fitting(Collection<LoggedDecision> decisions) {
        List<LoggedDecision> first = new ArrayList<>();
        int characters = 0;
        for (LoggedDecision decision : decisions) {
            characters += decision.length();
            if (first.size() == MAX_DECISIONS || characters > MAX_CHARACTERS) {
                break;
            }
            first.add(decision);
        }
        return first;
    }

    /**
     * Checks that the decisions fit into one command.
     *
     * @throws IllegalArgumentException if the list is empty or too large
     */
    static void require(List<LoggedDecision> decisions) {
        if (decisions.isEmpty() || fitting(decisions).size() < decisions.size()) {
            throw new IllegalArgumentException("invalid batch of " + decisions.size() + " events: expected 1 to "
                    + MAX_DECISIONS + " events with at most " + MAX_CHARACTERS + " characters in total");
        }
    }
}
