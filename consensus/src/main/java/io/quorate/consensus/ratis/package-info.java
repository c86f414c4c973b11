/**
 * Implements the Raft log with Apache Ratis. This is the only package that uses {@code org.apache.ratis}.
 *
 * <p>Ratis is used only to commit commands. Its reads are never used, because they can be stale on a leader that was
 * paused or partitioned; every decision is based on the outcome of a command instead. This package makes no decisions
 * about the cluster. Start reading at {@link io.quorate.consensus.ratis.RatisClusterLog}, then {@code LogStateMachine}.
 *
 * <p>The package runs the threads {@code log-proposer}, {@code log-outcomes}, {@code log-listener} and, during
 * shutdown, {@code log-close}. Ratis logs a lot, so an agent should set the logger {@code org.apache.ratis} to WARN,
 * and {@code org.apache.ratis.grpc} and {@code org.apache.ratis.server.leader} to ERROR (they log every failed message
 * to an unreachable peer).
 */
@NullMarked
package io.quorate.consensus.ratis;

import org.jspecify.annotations.NullMarked;
