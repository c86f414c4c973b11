package io.quorate.agent.core.observation;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Map;

/**
 * The input of the coordinator's rules: the shared view of the cluster, and how long each condition has lasted.
 *
 * @param cluster the cluster view, with the latest state that the coordinator has applied
 * @param leadingFor the time since the coordinator became able to propose commands
 * @param leaseSilence the time since it saw the lease granted or renewed; never longer than {@code leadingFor}
 * @param withoutHolderFor the time since it saw the lease end; zero while a node holds the lease, and never longer than
 *     {@code leadingFor}
 * @param switchoverFor the time since it saw the pending switchover start or make progress; zero if there is none
 * @param sinceTransfer the time since it last tried to transfer Raft leadership
 * @param detectorResult the failure detector's findings about the lease holder
 * @param isEagerFailoverConfigured whether its configuration file requests eager failover for a new cluster
 */
public record CoordinatorView(
        NodeId self,
        ClusterView cluster,
        Duration leadingFor,
        Duration leaseSilence,
        Duration withoutHolderFor,
        Duration switchoverFor,
        Duration sinceTransfer,
        DetectorResult detectorResult,
        boolean isEagerFailoverConfigured) {
    public ClusterState state() {
        return cluster.state();
    }

    public Map<NodeId, SeenStatus> statuses() {
        return cluster.statuses();
    }
}
