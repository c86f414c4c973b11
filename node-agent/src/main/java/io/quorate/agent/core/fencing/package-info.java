/**
 * Prevents a node from accepting writes without a lease. The mechanisms are the lease clock, the guard outside the JVM,
 * the deadline thread and the standing fence. Each works even if the others fail.
 *
 * <p>Start reading at {@link io.quorate.agent.core.fencing.LeaseClock}.
 */
@NullMarked
package io.quorate.agent.core.fencing;

import org.jspecify.annotations.NullMarked;
