/**
 * The interface to this node's PostgreSQL server, {@link io.quorate.agent.postgres.PostgresServer}, and its value
 * types. The subpackages are the adapter that implements it. Each may use those before it in this list:
 * {@code datadir}, {@code session}, {@code wal}, {@code config}, {@code health}, {@code archive}, {@code repair},
 * {@code rewind}, {@code slots}, {@code progress}, {@code lifecycle}, {@code rejoin}, {@code monitor}, {@code local}.
 * The control loop and the packages {@code peer}, {@code fencing}, {@code transport} and {@code recovery} must not use
 * the subpackages, because the simulation replaces the adapter. Features such as backups and upgrades use them
 * directly.
 *
 * <p>These packages contain no policy: what to do, and whether it is allowed, is decided elsewhere. The only exception
 * is that the lease is checked again immediately before a promotion.
 */
@NullMarked
package io.quorate.agent.postgres;

import org.jspecify.annotations.NullMarked;
