/**
 * Contains the cluster state that the agents replicate through Raft. Start reading in {@code model}, then
 * {@code statemachine}.
 */
@NullMarked
package io.quorate.consensus;

import org.jspecify.annotations.NullMarked;
