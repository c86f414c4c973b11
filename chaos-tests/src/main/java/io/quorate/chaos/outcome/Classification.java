package io.quorate.chaos.outcome;

import io.quorate.chaos.history.Outcome;

/**
 * An outcome and the reason for it.
 *
 * @param why a description for readers, which is stored in the history as the error
 */
public record Classification(Outcome outcome, String why) {}
