/**
 * Keeps a PgBouncer pointed at the primary, and paused while that moves: {@code clusterctl follow}.
 *
 * <p>Start with {@link io.quorate.client.pool.Follower}, which says what is to be; {@link io.quorate.client.pool.PgBouncer} does it.
 */
@NullMarked
package io.quorate.client.pool;

import org.jspecify.annotations.NullMarked;
