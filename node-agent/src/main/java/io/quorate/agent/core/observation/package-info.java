/**
 * The values that describe an agent's observations. The adapters produce them, and the rules read them.
 *
 * <p>This package has no side effects, and must not reference clocks, threads, I/O, JDBC, Ratis, gRPC or logging. An
 * unknown value is an empty Optional or a separate case, never a default. Start reading at
 * {@link io.quorate.agent.core.observation.ServerObservation}.
 */
@NullMarked
package io.quorate.agent.core.observation;

import org.jspecify.annotations.NullMarked;
