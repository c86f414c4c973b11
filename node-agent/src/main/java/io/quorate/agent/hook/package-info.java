/**
 * Runs the operator's program when this node's role changes. Nothing of the agent waits for it, and nothing is decided by it.
 *
 * <p>Start with {@link io.quorate.agent.hook.RoleHook}.
 */
@NullMarked
package io.quorate.agent.hook;

import org.jspecify.annotations.NullMarked;
