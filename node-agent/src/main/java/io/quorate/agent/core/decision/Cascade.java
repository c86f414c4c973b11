package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.sync.SiteSelection;
import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.SlotReport;
import io.quorate.common.ProblemCode;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PermanentSlot;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Decides whether a standby streams from its configured upstream now. A standby always joins through the primary, and
 * returns to it whenever the upstream cannot serve. The rules for rewinds and clones therefore need not know the
 * upstream, and only the primary keeps WAL for the standby.
 */
public record Cascade(ClusterView view, NodeId node) {

    /** Returns the configured upstream, unless the node or that upstream holds the lease. */
    public Optional<NodeId> configured() {
        return view.state()
                .layout()
                .placementOf(node)
                .upstream()
                .filter(upstream -> view.holder()
                        .or(view::followed)
                        .filter(holder -> !holder.equals(node) && !holder.equals(upstream))
                        .isPresent());
    }

    /** Returns the standby from which the node is to stream, or empty for the primary. */
    public Optional<NodeId> upstream() {
        return configured().filter(upstream -> obstacle(upstream).isEmpty());
    }

    /** Returns why the node cannot stream from its upstream now. */
    public Optional<String> obstacle(NodeId upstream) {
        Optional<NodeStatus> status = view.fresh(upstream)
                .filter(seen -> seen.state() == NodeState.STREAMING
                        && seen.timeline().equals(view.state().followed().map(Promotion::timeline)));
        if (status.isEmpty() || status.get().leavesSync() || view.state().isInMaintenance(upstream)) {
            return Optional.of(upstream + " is not streaming, is in maintenance mode, or is being stopped or rebuilt");
        }
        if (!status.get().admitsClients().orElse(true)) {
            return Optional.of(upstream + " rejects clients, and therefore closes its PostgreSQL port");
        }
        if (status.get().replayDelay().isPresent()) {
            return Optional.of(upstream + " has delayed WAL replay");
        }
        if (view.state().isFollowing()) {
            return Optional.empty();
        }
        if (isNeededForCommits()) {
            return Optional.of("commits need this node as a synchronous standby");
        }
        // PostgreSQL can neither advance nor drop a synchronized copy on a cascaded standby, so the copy would hold
        // back vacuum.
        return protectedLogicalSlots()
                .sorted()
                .findFirst()
                .map(slot -> "a cascaded standby could not take over the logical slot " + slot);
    }

    /** Reads the reports of all nodes, because an agent reports no slots until it has checked them. */
    private Stream<String> protectedLogicalSlots() {
        return Stream.concat(
                view.state().postgresSettings().settings().slots().stream()
                        .filter(PermanentSlot::isLogical)
                        .map(PermanentSlot::name),
                view.statuses().keySet().stream()
                        .flatMap(other ->
                                view.fresh(other).flatMap(seen -> seen.remarks().slots()).stream())
                        .flatMap(report -> report.slots().stream())
                        .filter(slot -> !slot.plugin().isEmpty() && slot.status() == SlotReport.Status.PROTECTED)
                        .map(SlotReport.Slot::name));
    }

    /** Returns true unless enough synchronous standbys remain that do not cascade, and are as remote and as electable as this node. */
    private boolean isNeededForCommits() {
        ClusterState state = view.state();
        Member member = state.members().get(node);
        if (member == null || !member.canBeSynchronous() || state.settings().isAsync()) {
            return false;
        }
        SiteSelection sites = new SiteSelection(state, view.holder().orElseThrow());
        return state.established().stream()
                        .flatMap(record -> record.members().keySet().stream())
                        .filter(other -> new Cascade(view, other).configured().isEmpty())
                        // Under strict durability, a lost standby stays in the record until another can replace it.
                        .filter(other -> state.settings().requiredStandbys() == 0 || receivesWal(other))
                        .filter(other -> sites.isRemote(other) || !sites.isRemote(node))
                        .filter(other -> member.priority() == 0
                                || state.latestMember(other)
                                        .filter(each -> each.priority() > 0)
                                        .isPresent())
                        .count()
                < state.settings().acknowledgements();
    }

    /** Does not need the report of the primary, which is missing from the view that the primary itself passes. */
    private boolean receivesWal(NodeId standby) {
        return view.fresh(standby)
                .filter(status -> status.state() == NodeState.STREAMING
                        && status.upstream().equals(view.holder()))
                .filter(status -> status.remarks().problems().stream()
                        .noneMatch(problem -> problem.code() == ProblemCode.WAL_NOT_ARRIVING))
                .isPresent();
    }

    /** Returns the standby at which this node's WAL receiver must point, or empty for the primary. */
    public static Optional<NodeId> receiverTarget(NodeView own) {
        ClusterView view = new ClusterView(own.state(), own.others(), SeenStatus.FRESH);
        return new Cascade(view, own.self())
                .upstream()
                .filter(upstream -> !own.state().isReliedOn(own.self())
                        && own.server().epoch().equals(own.state().lastEpoch()))
                .filter(upstream -> own.memory().mayCascade())
                .filter(upstream -> own.server().receiver().upstream().equals(Optional.of(upstream))
                        ? own.memory().notStreaming().compareTo(StandbySelection.MAX_STALL_TIME) < 0
                        : own.memory().hasJustStreamed()
                                && own.server()
                                        .position()
                                        .flatMap(mine ->
                                                view.positionOf(upstream).filter(theirs -> isLevel(theirs, mine)))
                                        .isPresent());
    }

    private static boolean isLevel(WalPosition upstream, WalPosition own) {
        return upstream.timeline().equals(own.timeline())
                && own.lsn().bytesSince(upstream.lsn()) <= StandbySelection.CAUGHT_UP_LAG_BYTES;
    }

    /** Returns how far the primary may advance the unused slot of each standby that streams from another standby. */
    public static Map<NodeId, Lsn> positions(NodeView primary) {
        ClusterView view = new ClusterView(primary.state(), primary.others(), SeenStatus.FRESH);
        Optional<Timeline> timeline = primary.state().primary().map(Promotion::timeline);
        Map<NodeId, Lsn> positions = new TreeMap<>();
        for (NodeId node : primary.state().members().keySet()) {
            if (view.cascadesFrom(node)
                    .filter(upstream -> !upstream.equals(primary.self()))
                    .isPresent()) {
                view.positionOf(node)
                        .filter(at -> timeline.equals(Optional.of(at.timeline())))
                        .ifPresent(at -> positions.put(node, at.lsn()));
            }
        }
        return positions;
    }
}
