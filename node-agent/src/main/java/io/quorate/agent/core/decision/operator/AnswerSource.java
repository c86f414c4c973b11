package io.quorate.agent.core.decision.operator;

import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Optional;

/**
 * Describes the node from which a view of the cluster was taken, and how reliable that view is.
 *
 * @param leader the Raft leader, as that node sees it
 * @param isCoordinating true if that node is the Raft leader and can propose commands
 * @param isConfirmed true if a majority has just confirmed the view
 * @param switchoverPendingFor how long that node has seen the pending switchover; empty if there is none
 */
public record AnswerSource(
        NodeId node,
        Optional<NodeId> leader,
        long term,
        boolean isCoordinating,
        boolean isConfirmed,
        Optional<Duration> switchoverPendingFor) {}
