package io.quorate.chaos.check;

import io.quorate.chaos.history.History;

/**
 * Checks a history for violations of one guarantee. Checkers are stateless, so each history is checked independently.
 */
public interface Checker {
    /** Returns a short, hyphenated name that is unique among the checkers of a run. */
    String name();

    CheckResult check(History history);
}
