/**
 * The agent's side of {@code clusterctl follow}: tells the followers of pools where clients can write, and lets a switchover wait until their
 * pools are paused. Nothing of it is stored, and no promise of safety rests on it.
 *
 * <p>Start with {@link io.quorate.agent.pool.Pools}.
 */
@NullMarked
package io.quorate.agent.pool;

import org.jspecify.annotations.NullMarked;
