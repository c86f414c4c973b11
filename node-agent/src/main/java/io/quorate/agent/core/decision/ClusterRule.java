package io.quorate.agent.core.decision;

import io.quorate.agent.core.observation.CoordinatorView;
import java.util.Optional;
import java.util.function.Function;

/** One rule of the coordinator's rule table. It returns an action if its condition matches, and empty otherwise. */
public record ClusterRule(String id, String sentence, Function<CoordinatorView, Optional<ClusterAction>> evaluator) {}
