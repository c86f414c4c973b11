/** Lets the tests of all modules declare what they need from the machine. Start reading at {@code Requires}. */
@NullMarked
package io.quorate.consensus.needs;

import org.jspecify.annotations.NullMarked;
