package io.quorate.chaos.check.append;

import io.quorate.chaos.history.Attempt;

/**
 * The transaction that appended an element.
 *
 * @param isLast whether the element is the last one that the transaction appended to that list
 */
record Write(Attempt by, boolean isLast) {}
