/** Tests each row of the outcome classification table. */
@NullMarked
package io.quorate.chaos.outcome;

import org.jspecify.annotations.NullMarked;
