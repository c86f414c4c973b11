/** Observes the local PostgreSQL server and its data directory for the control loop. */
@NullMarked
package io.quorate.agent.postgres.monitor;

import org.jspecify.annotations.NullMarked;
