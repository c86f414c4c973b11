/**
 * Decides which standbys the commits of a primary wait for. {@link io.quorate.agent.core.decision.sync.StandbySelection}
 * chooses the desired synchronous standbys, and {@link io.quorate.agent.core.decision.sync.SyncPlan} computes the next safe
 * step towards that set. These classes have no side effects.
 */
@NullMarked
package io.quorate.agent.core.decision.sync;

import org.jspecify.annotations.NullMarked;
