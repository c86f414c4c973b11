package io.quorate.agent.core.decision;

/** The result of evaluating the node's rule table: the ID and description of the matching rule, and its action. */
public record NodeDecision(String ruleId, String sentence, NodeAction action) {}
