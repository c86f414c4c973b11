package io.quorate.agent.decision.operator;

import io.quorate.agent.decision.Wording;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.NodeState;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.common.Remark;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a switchover promises besides another primary: clients get in, and the old primary and whoever streamed from it follow the new one.
 * A failover promises nothing of the kind. Pure.
 *
 * @param standbys that are to stream from the new primary
 */
public record SwitchoverPromise(Set<NodeId> standbys) {
    public SwitchoverPromise {
        standbys = Set.copyOf(standbys);
    }

    /** @param before the cluster as the switchover begins */
    public static SwitchoverPromise of(Switchover switchover, ClusterView before) {
        Set<NodeId> standbys = new TreeSet<>();
        if (switchover.kind() == Switchover.Kind.SWITCHOVER) {
            switchover.from().ifPresent(standbys::add);
            before.state().members().keySet().stream()
                    .filter(before::streamsFromPrimary)
                    .forEach(standbys::add);
            standbys.remove(switchover.to());
        }
        return new SwitchoverPromise(standbys);
    }

    /** What is not true yet, a sentence for each; none when all is. */
    public List<String> missing(ClusterView now) {
        if (standbys.isEmpty()) {
            return List.of();
        }
        Optional<NodeId> primary = now.primary();
        if (primary.isEmpty()) {
            return List.of("the new primary does not report");
        }
        List<String> missing = new ArrayList<>();
        now.fresh(primary.get())
                .flatMap(NodeStatus::admitsClients)
                .filter(admits -> !admits)
                .ifPresent(admits -> missing.add(primary.get() + " lets no clients in yet"));
        new TreeSet<>(standbys)
                .stream()
                        .filter(node -> now.state().members().containsKey(node)
                                && !now.state().isInMaintenance(node)
                                && !node.equals(primary.get())
                                && !now.streamsFromPrimary(node))
                        .map(node -> node + " does not stream from " + primary.get() + ": " + why(now, node))
                        .forEach(missing::add);
        return missing;
    }

    private static String why(ClusterView now, NodeId node) {
        return now.fresh(node)
                .map(status -> status.remarks().cause().map(Remark::text).orElseGet(() -> doing(status)))
                .orElse("it does not report");
    }

    private static String doing(NodeStatus status) {
        return status.state() == NodeState.STREAMING
                ? "it streams from " + status.upstream().map(NodeId::name).orElse("a node that it does not name")
                : "it is " + Wording.word(status.state()).replace('_', ' ');
    }
}
