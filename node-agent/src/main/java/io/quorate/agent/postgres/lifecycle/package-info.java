/**
 * Implements the life cycle of a server: starting, following an upstream, promotion, accepting clients, and stopping.
 */
@NullMarked
package io.quorate.agent.postgres.lifecycle;

import org.jspecify.annotations.NullMarked;
