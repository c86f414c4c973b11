package io.quorate.consensus.model;

import java.util.List;

/**
 * An entry of the cluster's event log. It is only informational: no rule, precondition or invariant reads it.
 *
 * @param node the node that made the decision
 * @param epoch the last epoch that had been granted at that time
 * @param rule the ID of the rule in the rule tables; empty if an operator or another part of the agent made the
 *     decision
 * @param what one sentence of 1 to {@link #MAX_TEXT_LENGTH} characters
 * @param facts the facts that the decision was based on: at most {@link #MAX_FACTS}, each with the same length limit
 *     as {@code what}
 * @param requestedBy the operator who requested the action; empty if it was automatic
 * @param reportedAtMs the wall clock time of the deciding node, in milliseconds since 1970; never used in comparisons
 */
public record LoggedDecision(
        NodeId node, Epoch epoch, String rule, String what, List<String> facts, String requestedBy, long reportedAtMs) {
    public static final int MAX_TEXT_LENGTH = 500;
    public static final int MAX_FACTS = 12;

    /**
     * Validates the texts of the event.
     *
     * @throws IllegalArgumentException if a text is too long or missing, or there are too many facts
     */
    public LoggedDecision {
        facts = List.copyOf(facts);
        if (what.isEmpty()) {
            throw new IllegalArgumentException("the event description is missing");
        }
        if (facts.size() > MAX_FACTS) {
            throw new IllegalArgumentException(
                    "the event has " + facts.size() + " facts: expected at most " + MAX_FACTS);
        }
        requireShort(rule);
        requireShort(what);
        requireShort(requestedBy);
        facts.forEach(LoggedDecision::requireShort);
    }

    /** Returns the total number of characters in all texts of this event. */
    public int length() {
        return rule.length()
                + what.length()
                + requestedBy.length()
                + facts.stream().mapToInt(String::length).sum();
    }

    private static void requireShort(String text) {
        if (text.length() > MAX_TEXT_LENGTH) {
            throw new IllegalArgumentException(
                    "an event text has " + text.length() + " characters: expected at most " + MAX_TEXT_LENGTH);
        }
    }
}
