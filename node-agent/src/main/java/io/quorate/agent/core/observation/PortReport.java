package io.quorate.agent.core.observation;

import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What one voter knows about the PostgreSQL ports of the cluster. A node that is in neither set has an unknown state.
 *
 * @param reachable the nodes whose server replied to the latest probe
 * @param unreachable the nodes that report a running server, but whose port has failed all probes for several seconds
 * @param answersLocally whether this node's own server has recently responded to its agent without delay
 * @param streamsWhileBlocked whether this primary's replication connections have outlasted the blocking of its port
 * @param request an arbitrary number with which a primary asks for immediate probes; 0 if it does not
 * @param clearedRequest the latest request after which a probe of the primary did not fail
 * @param gaveWay the last time that an unreachable primary gave way, if that was recent
 * @param gaveWayForDisk the same for a primary with a defective disk
 */
public record PortReport(
        Set<NodeId> reachable,
        Set<NodeId> unreachable,
        boolean answersLocally,
        boolean streamsWhileBlocked,
        long request,
        long clearedRequest,
        Optional<GaveWay> gaveWay,
        Optional<GaveWay> gaveWayForDisk) {
    public PortReport {
        reachable = Set.copyOf(reachable);
        unreachable = Set.copyOf(unreachable);
    }

    /** Returns the values whose change other nodes are waiting for. */
    List<Object> urgentValues() {
        return List.of(
                unreachable, request, clearedRequest, gaveWay.map(GaveWay::epoch), gaveWayForDisk.map(GaveWay::epoch));
    }

    public Optional<GaveWay> gaveWay(GiveWayCause cause) {
        return switch (cause) {
            case BLOCKED_PORT -> gaveWay;
            case DEFECTIVE_DISK -> gaveWayForDisk;
        };
    }

    /** States that the primary of an epoch gave way. All voters repeat it, so it outlasts the restart of an agent. */
    public record GaveWay(Epoch epoch, Duration age) {}
}
