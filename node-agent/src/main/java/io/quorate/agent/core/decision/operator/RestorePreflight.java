package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.ClusterConditions.when;

import io.quorate.agent.core.decision.Candidacy;
import io.quorate.agent.core.decision.Eligibility;
import io.quorate.agent.core.decision.MissingVolumes;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.DataDirectory;
import io.quorate.common.Hint;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;

/** Implements rule O11, which checks whether the cluster's data may be restored although there is no primary. */
public final class RestorePreflight {
    /** The advice for a cluster in which no node can be elected, not even with a loss of data. */
    static final Hint NO_USABLE_DATA = Hint.of(
            "no node can become primary: start the data nodes that are down, and see the problems of the others. If none has"
                    + " usable data, run 'clusterctl restore' to restore a backup, or 'clusterctl restore --directory PATH"
                    + " --node NAME' to continue with a data directory that you have repaired or restored",
            "clusterctl restore --dry-run");

    private static final Conditions<ClusterView> CLUSTER = ClusterConditions.ANY_CHANGE
            .after(ClusterConditions.NOT_STANDBY_CLUSTER)
            .and(
                    Condition.single(
                            "all agents support a restore without a primary",
                            view -> when(
                                    view.state().formatVersion() < ClusterCommand.PAUSE_FORMAT,
                                    "the cluster uses Raft log format "
                                            + view.state().formatVersion()
                                            + ", but a restore without a primary requires format "
                                            + ClusterCommand.PAUSE_FORMAT
                                            + ": first install the current version of Quorate on the nodes that 'clusterctl status' lists, and end any trial period with 'quorate-agent hold-format --end'")))
            .and(
                    Condition.single(
                            "the cluster has had a primary",
                            view -> when(
                                    view.state().systemIdentifier().isEmpty(),
                                    "the cluster has never had a primary: to create it from a backup, use 'quorate-agent restore'")));

    private static final Conditions<TargetServer> NODE = Conditions.<TargetServer>of(Condition.single(
                    "maintenance has not been requested for the node",
                    server -> Optional.ofNullable(
                                    server.view().state().members().get(server.node()))
                            .filter(Member::isMaintenanceRequested)
                            .map(member -> Eligibility.maintenance(member.id()).message())))
            .and(Condition.single(
                    "the node is not waiting for a volume",
                    server -> server.view()
                            .fresh(server.node())
                            .flatMap(MissingVolumes::awaited)
                            .map(what -> what
                                    + ": mount it or an empty disk there, or restore on another node with --node")));

    private static final Conditions<ClusterView> HOPELESS = Conditions.of(Condition.single(
            "no epoch is established, and no node is about to become primary (unless `--node` is given)",
            view -> possiblePrimary(view, false)));

    static final List<Conditions<?>> CONDITIONS = List.of(CLUSTER, NODE, HOPELESS);

    private RestorePreflight() {}

    /** Returns the reasons that prevent the restore on this node, except for {@link #possiblePrimary}. */
    public static List<String> check(ClusterView view, NodeId node) {
        List<String> refusals = CLUSTER.refusals(view);
        return refusals.isEmpty() ? NODE.refusals(new TargetServer(view, node)) : refusals;
    }

    /**
     * Returns why the cluster may still get a primary by itself. A node that has not failed yet may still succeed.
     *
     * @param isImpatient true to consider only a primary that may be acknowledging writes
     */
    public static Optional<String> possiblePrimary(ClusterView view, boolean isImpatient) {
        if (isImpatient) {
            return view.state().established().map(record -> record.holder() + " still holds the lease");
        }
        if (view.state().lease().isPresent()) {
            return view.state().lease().map(lease -> lease.holder() + " holds the lease");
        }
        return Candidacy.of(view)
                .choice()
                .chosen()
                .map(promise -> promise.node() + " is about to be elected")
                .or(() -> view.promotableExcept(Optional.empty()).stream()
                        .filter(member -> !view.state().isInMaintenance(member.id()))
                        .flatMap(member -> view.fresh(member.id()).stream())
                        .filter(status -> status.dataDirectory() == DataDirectory.PRESENT
                                && status.promise()
                                        .filter(given -> given.belongsTo(view.state()))
                                        .isEmpty()
                                && status.notElectable().isEmpty()
                                && status.remarks().cause().isEmpty())
                        .map(status ->
                                status.node() + " is still starting PostgreSQL; --node restores without waiting for it")
                        .findFirst());
    }
}
