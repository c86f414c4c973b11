/**
 * The interface to this node's PostgreSQL server, {@link io.quorate.agent.postgres.PostgresServer}, and its value
 * types. The subpackages are the adapter that implements it. Each may use those before it in this list: {@code access},
 * {@code entry}, {@code config}, {@code upkeep}, {@code slots}, {@code lifecycle}, {@code rejoin}, {@code local}. The
 * rest of the agent may use only this package and the entry points of {@code local}.
 *
 * <p>These packages contain no policy: what to do, and whether it is allowed, is decided elsewhere. The only exception
 * is that the lease is checked again immediately before a promotion.
 */
@NullMarked
package io.quorate.agent.postgres;

import org.jspecify.annotations.NullMarked;
