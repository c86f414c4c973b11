/**
 * Recovers the cluster after a majority of the voters is permanently lost: defines the recovery order for the
 * survivors, stores it, and validates it before it is accepted. The bootstrap code applies the order when the agent
 * starts.
 */
@NullMarked
package io.quorate.agent.feature.quorumrecovery;

import org.jspecify.annotations.NullMarked;
