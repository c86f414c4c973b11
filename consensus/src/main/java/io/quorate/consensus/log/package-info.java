/**
 * Defines the interface to the Raft log: proposing a command, reading the applied state, and finding the leader.
 *
 * <p>The implementation is in {@code io.quorate.consensus.ratis}. Tests and simulations use in-memory logs
 * ({@code InMemoryLogs} in the tests of this package), which pass the same contract tests. Start reading at
 * {@link io.quorate.consensus.log.ClusterLog}.
 */
@NullMarked
package io.quorate.consensus.log;

import org.jspecify.annotations.NullMarked;
