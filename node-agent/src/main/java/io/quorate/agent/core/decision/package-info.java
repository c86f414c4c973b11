/**
 * Contains the rule tables that decide what to do next. The package is pure policy: it takes values and returns values.
 *
 * <p>There are two flat lists of named rules, in which the first match wins.
 * {@link io.quorate.agent.core.decision.NodeRules} holds the rules that a node applies to itself, and
 * {@link io.quorate.agent.core.decision.ClusterRules} holds the coordinator's rules for the cluster. The code must not use
 * clocks, threads, I/O or logging. The rules are listed in {@code node-agent/rules.md}.
 */
@NullMarked
package io.quorate.agent.core.decision;

import org.jspecify.annotations.NullMarked;
