package io.quorate.agent.observation;

import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Map;

/**
 * All that the coordinator's rules may look at: the cluster as everybody sees it, and for how long things have been so.
 *
 * @param cluster with the last state that the coordinator applied
 * @param leadingFor since it became able to propose
 * @param leaseSilence since it saw the lease granted or renewed, never longer than {@code leadingFor}
 * @param vacantFor since it saw the lease end; zero while there is one, never longer than {@code leadingFor}
 * @param switchoverFor since it saw the pending switchover begin or make progress; zero when there is none
 * @param sinceTransfer since it last tried to hand leadership over
 * @param hearing of the holder
 * @param isEagerAsked its own file asks that the cluster is founded with eager failover
 */
public record CoordinatorView(
        NodeId self,
        ClusterView cluster,
        Duration leadingFor,
        Duration leaseSilence,
        Duration vacantFor,
        Duration switchoverFor,
        Duration sinceTransfer,
        Hearing hearing,
        boolean isEagerAsked) {
    public ClusterState state() {
        return cluster.state();
    }

    public Map<NodeId, SeenStatus> statuses() {
        return cluster.statuses();
    }
}
