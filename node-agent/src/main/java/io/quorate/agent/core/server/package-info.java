/**
 * The interface to this node's PostgreSQL server, {@link io.quorate.agent.core.server.PostgresServer}, and its value
 * types. The package {@code postgres} implements it, and the simulation replaces that implementation.
 */
@NullMarked
package io.quorate.agent.core.server;

import org.jspecify.annotations.NullMarked;
