/**
 * Detects a suspected failure of the primary. {@link io.quorate.agent.core.loop.eager.SuspicionMonitor} runs in every
 * iteration of the control loop and passes its findings to the rule tables. This package defines all timeouts of eager
 * failover. Safety depends on none of them, because a suspicion may start at any time.
 */
@NullMarked
package io.quorate.agent.core.loop.eager;

import org.jspecify.annotations.NullMarked;
