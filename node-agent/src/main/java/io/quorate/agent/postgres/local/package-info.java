/** Implements the {@link io.quorate.agent.core.server.PostgresServer} port for the PostgreSQL server of this node. */
@NullMarked
package io.quorate.agent.postgres.local;

import org.jspecify.annotations.NullMarked;
