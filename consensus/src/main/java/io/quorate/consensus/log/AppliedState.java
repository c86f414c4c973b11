package io.quorate.consensus.log;

import io.quorate.consensus.model.ClusterState;

/**
 * A cluster state and the index of the last Raft log entry that was applied to it. The index is 0 before the first
 * entry.
 */
public record AppliedState(long index, ClusterState state) {}
