package io.quorate.agent.core.decision;

import java.util.function.Predicate;

/** One rule of the node's rule table: a condition and the action to take when the condition matches. */
public record NodeRule(String id, String sentence, Predicate<NodeFacts> condition, NodeAction action) {

    NodeDecision decide() {
        return new NodeDecision(id, sentence, action);
    }
}
