/**
 * Checks a history against the guarantees. Checkers have no side effects: they take a history, and return a verdict
 * with the violating operations. The table in chaos-tests/README.md describes each checker. Start at
 * {@link io.quorate.chaos.check.Checker}.
 */
@NullMarked
package io.quorate.chaos.check;

import org.jspecify.annotations.NullMarked;
