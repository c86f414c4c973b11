/**
 * Implements the replicated state machine, which takes a state and a command and returns the next state or a rejection.
 *
 * <p>The code must be deterministic: it must not use clocks, threads, randomness, I/O or logging, and it must not
 * throw. It should rarely change, because replicas of different versions must handle every command identically. Start
 * reading at {@link io.quorate.consensus.statemachine.ClusterStateMachine}.
 */
@NullMarked
package io.quorate.consensus.statemachine;

import org.jspecify.annotations.NullMarked;
