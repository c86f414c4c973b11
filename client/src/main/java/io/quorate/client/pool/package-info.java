/**
 * Implements {@code clusterctl follow}, which keeps a PgBouncer pointed at the primary and pauses it during a
 * switchover.
 *
 * <p>Start with {@link io.quorate.client.pool.PoolFollower}, which determines the desired state;
 * {@link io.quorate.client.pool.PgBouncer} applies it.
 */
@NullMarked
package io.quorate.client.pool;

import org.jspecify.annotations.NullMarked;
