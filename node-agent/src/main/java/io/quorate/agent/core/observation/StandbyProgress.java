package io.quorate.agent.core.observation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import java.util.Optional;

/**
 * The progress of one standby, as its primary sees it. Only connections with an epoch tag are included, which excludes
 * clones and rewinds.
 *
 * @param epoch the epoch in the tag, which may be older than the primary's
 * @param flushed the position up to which the standby has flushed WAL; empty until it has reported one
 * @param isStreaming whether it has caught up and receives WAL as it is written
 */
public record StandbyProgress(NodeId node, Epoch epoch, Optional<Lsn> flushed, boolean isStreaming) {}
