/**
 * Evaluates operator requests and builds reports for operators: the rules {@code O..} with their conditions, the
 * problems in a status with their hints, and the node that would be the next primary. These classes use the same
 * cluster view as the coordinator's rules, and also have no side effects.
 */
@NullMarked
package io.quorate.agent.core.decision.operator;

import org.jspecify.annotations.NullMarked;
