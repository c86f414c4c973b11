package io.quorate.agent.core.decision.operator;

import io.quorate.agent.core.decision.Wording;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.Remark;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The conditions that must hold after a switchover, in addition to the change of primary: the new primary accepts
 * connections, and the old primary and its standbys stream from the new one. A failover does not wait for the standbys.
 *
 * @param standbys the nodes that must stream from the new primary
 */
public record SwitchoverPostconditions(Set<NodeId> standbys) {
    public SwitchoverPostconditions {
        standbys = Set.copyOf(standbys);
    }

    /**
     * Returns the conditions that must hold after the given switchover.
     *
     * @param before the cluster view at the start of the switchover
     */
    public static SwitchoverPostconditions of(Switchover switchover, ClusterView before) {
        Set<NodeId> standbys = new TreeSet<>();
        if (switchover.kind() == Switchover.Kind.SWITCHOVER) {
            switchover.from().ifPresent(standbys::add);
            before.state().members().keySet().stream()
                    .filter(before::streamsFromPrimary)
                    .forEach(standbys::add);
            standbys.remove(switchover.to());
        }
        return new SwitchoverPostconditions(standbys);
    }

    /** Returns one sentence for each condition that does not hold yet, or an empty list if all hold. */
    public List<String> missing(ClusterView now) {
        Optional<NodeId> primary = now.primary();
        if (primary.isEmpty()) {
            return List.of("the new primary is not reporting its status");
        }
        List<String> missing = new ArrayList<>();
        now.fresh(primary.get())
                // The earliest agents do not report this, and accept clients as soon as the epoch is established.
                .filter(status -> !status.admitsClients().orElse(mayAdmitClients(now)))
                .ifPresent(status ->
                        missing.add(primary.get() + " does not accept connections yet" + whyClosed(now, status)));
        new TreeSet<>(standbys)
                .stream()
                        .filter(node -> now.state().members().containsKey(node)
                                && !now.state().isInMaintenance(node)
                                && !node.equals(primary.get())
                                && !now.streamsFromPrimary(node))
                        .map(node -> node + " is not streaming from " + primary.get() + ": " + why(now, node))
                        .forEach(missing::add);
        return List.copyOf(missing);
    }

    private static boolean mayAdmitClients(ClusterView now) {
        return now.state().established().isPresent()
                || now.state().activeSettings().isAsync();
    }

    private static String whyClosed(ClusterView now, NodeStatus primary) {
        return primary.remarks()
                .cause()
                .map(cause -> ": " + cause.text())
                .orElse(
                        mayAdmitClients(now)
                                ? ""
                                : ": it waits for standbys to confirm its WAL (see 'clusterctl status')");
    }

    private static String why(ClusterView now, NodeId node) {
        return now.fresh(node)
                .map(status -> status.remarks().cause().map(Remark::text).orElseGet(() -> describeState(status)))
                .orElse("the node is not reporting its status");
    }

    private static String describeState(NodeStatus status) {
        return status.state() == NodeState.STREAMING
                ? "the node streams from " + status.upstream().map(NodeId::name).orElse("an unknown node")
                : "its state is " + Wording.word(status.state()).replace('_', ' ');
    }
}
