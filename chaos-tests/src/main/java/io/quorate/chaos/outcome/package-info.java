/**
 * Determines what a JDBC result proves about a transaction. All checkers rely on this classification: an error that is
 * wrongly classified as a definite failure would hide a lost write. Start at
 * {@link io.quorate.chaos.outcome.OutcomeClassifier}.
 */
@NullMarked
package io.quorate.chaos.outcome;

import org.jspecify.annotations.NullMarked;
