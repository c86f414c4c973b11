/**
 * Defines the commands that can be proposed to the Raft log, the reasons for rejecting them, and the result of applying
 * them.
 *
 * <p>Every command carries preconditions that are checked against the state at the time it is applied, so proposing a
 * command twice is safe. This package contains only value types.
 */
@NullMarked
package io.quorate.consensus.command;

import org.jspecify.annotations.NullMarked;
