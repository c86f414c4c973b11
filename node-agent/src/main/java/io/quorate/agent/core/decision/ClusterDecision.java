package io.quorate.agent.core.decision;

/**
 * The result of evaluating the coordinator's rule table: the ID and description of the matching rule, and its action.
 */
public record ClusterDecision(String ruleId, String sentence, ClusterAction action) {}
