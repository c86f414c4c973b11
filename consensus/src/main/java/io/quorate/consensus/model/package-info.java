/**
 * Defines the values of the replicated cluster state: nodes, epochs, WAL positions, the lease, the membership and the
 * promotion history.
 *
 * <p>This package contains only value types. It must not use clocks, threads, randomness or I/O, and it never stores an
 * instant. Start reading at {@link io.quorate.consensus.model.ClusterState}.
 */
@NullMarked
package io.quorate.consensus.model;

import org.jspecify.annotations.NullMarked;
