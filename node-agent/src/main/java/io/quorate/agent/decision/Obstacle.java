package io.quorate.agent.decision;

import io.quorate.common.Hint;

/**
 * One thing that speaks against a member as the next primary, in all the words that there are for it.
 *
 * @param what follows the member's name in logs and decisions; stays the same as long as the thing lasts
 * @param reason for operators, a sentence with figures
 * @param way out of it, a sentence; empty when the reason says it, or there is none
 * @param isWaivable an operator who names the member passes over it
 */
public record Obstacle(String what, String reason, Hint way, boolean isWaivable) {
    static Obstacle firm(String what, String reason) {
        return new Obstacle(what, reason, Hint.NONE, false);
    }

    static Obstacle waivable(String what, String reason) {
        return new Obstacle(what, reason, Hint.NONE, true);
    }

    Obstacle withWay(Hint out) {
        return new Obstacle(what, reason, out, isWaivable);
    }

    /** Reason and way in one. */
    public String sentence() {
        return way.text().isEmpty() ? reason : reason + "; " + way.text();
    }
}
