/**
 * The adapter that implements {@link io.quorate.agent.core.server.PostgresServer} with PostgreSQL's programs, files and
 * sessions. Features such as backups and upgrades use its subpackages directly.
 *
 * <p>These packages contain no policy: what to do, and whether it is allowed, is decided elsewhere. The only exception
 * is that the lease is checked again immediately before a promotion.
 */
@NullMarked
package io.quorate.agent.postgres;

import org.jspecify.annotations.NullMarked;
