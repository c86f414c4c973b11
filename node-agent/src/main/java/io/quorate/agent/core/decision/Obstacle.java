package io.quorate.agent.core.decision;

import io.quorate.common.Hint;
import io.quorate.common.ProblemCode;
import java.util.Optional;

/**
 * One reason why a member cannot become the next primary, with its texts for logs and for operators.
 *
 * @param what a phrase that follows the member's name in logs and events; it does not change while the obstacle lasts
 * @param reason a sentence for operators, with the current values
 * @param hint a hint on how to remove the obstacle; empty if the reason already contains one, or there is none
 * @param isWaivable true if a manual failover to the member overrides this obstacle
 * @param reportedAs the code under which the member reports the same obstacle itself, if it does
 */
public record Obstacle(String what, String reason, Hint hint, boolean isWaivable, Optional<ProblemCode> reportedAs) {
    static Obstacle blocking(String what, String reason) {
        return new Obstacle(what, reason, Hint.NONE, false, Optional.empty());
    }

    static Obstacle waivable(String what, String reason) {
        return new Obstacle(what, reason, Hint.NONE, true, Optional.empty());
    }

    Obstacle withHint(Hint newHint) {
        return new Obstacle(what, reason, newHint, isWaivable, reportedAs);
    }

    Obstacle alsoReportedAs(ProblemCode code) {
        return new Obstacle(what, reason, hint, isWaivable, Optional.of(code));
    }

    /** Returns the reason followed by the hint. */
    public String message() {
        return hint.text().isEmpty() ? reason : reason + "; " + hint.text();
    }
}
