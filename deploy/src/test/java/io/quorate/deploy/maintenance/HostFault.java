package io.quorate.deploy.maintenance;

import io.quorate.common.ProblemCode;
import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.NodeFiles;
import java.io.IOException;
import java.time.Duration;

/** The faults of a host's storage or network that {@link RandomOperatorIT} combines with commands. */
enum HostFault {
    REVERTED_NODE,
    DAMAGED_RAFT_FILE,
    SLOW_DISK,
    BLOCKED_PORT;

    /** Three times the delay from which a disk counts as degraded. A commit stays within the client's timeout. */
    private static final Duration FLUSH_DELAY = Duration.ofMillis(300);

    /** Returns true if the fault kills the host. Any other fault lasts until it is repaired. */
    boolean killsHost() {
        return this == REVERTED_NODE || this == DAMAGED_RAFT_FILE;
    }

    /** Injects the fault. A revert needs an earlier snapshot. */
    void inject(NetworkedCluster cluster, String node) throws IOException {
        System.out.printf("  %tT %s on %s%n", System.currentTimeMillis(), this, node);
        NodeFiles files = new NodeFiles(cluster.node(node));
        if (killsHost()) {
            cluster.network.kill(node);
        }
        switch (this) {
            case REVERTED_NODE -> {
                files.revert();
                files.forgetBoot();
            }
            case DAMAGED_RAFT_FILE -> files.damageRaftLog();
            case SLOW_DISK -> cluster.network.delayFlushes(node, FLUSH_DELAY);
            case BLOCKED_PORT -> cluster.network.iptables(node, NetworkedCluster.DROP_POSTGRES);
        }
    }

    /** Returns true if the status reports this lasting fault for the node. */
    boolean isReported(ClusterStatus status, String node) {
        return this == SLOW_DISK
                ? status.hasProblemOf(node, ProblemCode.NODE_DEGRADED)
                : status.hasProblemOf(node, ProblemCode.PORT_UNREACHABLE)
                        || status.hasProblemOf(node, ProblemCode.PRIMARY_PORT_UNREACHABLE);
    }

    /** Repairs the disk and the firewall of the node. */
    static void repair(NetworkedCluster cluster, String node) throws IOException {
        System.out.printf("  %tT repair of %s%n", System.currentTimeMillis(), node);
        cluster.network.delayFlushes(node, Duration.ZERO);
        cluster.network.iptables(node, "-F");
    }
}
