package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.ClusterConditions.when;

import io.quorate.agent.core.decision.sync.SiteSelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.NodeState;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Implements rule O04, which checks whether a node may replace its data with a new clone. */
public final class ReinitPreflight {
    private static final Conditions<TargetServer> DATA = TargetServer.CONDITIONS
            .then(
                    Condition.single(
                            "the node is not the primary",
                            server -> when(
                                    server.isHolder(),
                                    server.node()
                                            + " is the primary, and only a standby can be rebuilt: switch over to another node first")))
            .then(Condition.single(
                    "the primary has every write: it is reachable, and its epoch is established; or the source of a standby cluster has a primary",
                    server -> when(
                            server.view().state().isFollowing()
                                    ? !server.view().isSourceUp()
                                    : server.view().primary().isEmpty()
                                            || (server.view()
                                                            .state()
                                                            .established()
                                                            .isEmpty()
                                                    && !needsReinit(server)),
                            "no primary is known to have every write, so the data of " + server.node()
                                    + " may still be needed")));

    private static final Conditions<TargetServer> COPIES = Conditions.<TargetServer>of(Condition.single(
                    "with `strict` durability, enough other standbys remain to acknowledge writes (override: `--few-standbys`)",
                    ReinitPreflight::writes))
            .then(Condition.single(
                    "if this standby has a current copy of the data, another standby has one too (override: `--few-standbys`)",
                    server -> when(
                            others(server).isEmpty() && server.view().streamsFromPrimary(server.node()),
                            "the primary would have the only copy of the data until " + server.node() + " is rebuilt"
                                    + describeOthers(server)
                                    + ": use --few-standbys or --last-copy to proceed anyway")));

    static final List<Conditions<?>> CONDITIONS = List.of(DATA, COPIES);

    private ReinitPreflight() {}

    /**
     * Checks whether the node may be rebuilt.
     *
     * @param mayBeLastCopy true to allow rebuilding even the only standby that has a copy of the data
     * @return the reasons for rejecting the request, as messages for the operator
     */
    public static List<String> check(ClusterView view, NodeId node, boolean mayBeLastCopy) {
        TargetServer server = new TargetServer(view, node);
        List<String> refusals = DATA.refusals(server);
        return refusals.isEmpty() && !mayBeLastCopy ? COPIES.refusals(server) : refusals;
    }

    /**
     * Returns true for a standby that refuses its rewind, or whose clone has failed, for example for lack of space for two
     * copies. Without it, a strict cluster might never establish its epoch.
     */
    private static boolean needsReinit(TargetServer server) {
        return server.view()
                .fresh(server.node())
                .filter(status -> status.isRewindRefused() || isWaitingForClone(status))
                .isPresent();
    }

    private static boolean isWaitingForClone(NodeStatus status) {
        return status.state() != NodeState.STREAMING
                && status.remarks().cause().map(Remark::code).equals(Optional.of(ProblemCode.CLONE_FAILED));
    }

    private static Optional<String> writes(TargetServer server) {
        boolean isStrict = server.view().state().settings().durability() == Durability.STRICT;
        int needed = server.view().state().settings().acknowledgements();
        return when(
                isStrict
                        && !server.view().state().isFollowing()
                        && !needsReinit(server)
                        && new SiteSelection(
                                                server.view().state(),
                                                server.view().holder().orElse(server.node()))
                                        .usable(others(server).stream()
                                                .map(Member::id)
                                                .toList())
                                < needed,
                "writes would block until " + server.node()
                        + " is rebuilt (durability strict): use --few-standbys or --last-copy to proceed anyway");
    }

    private static List<Member> others(TargetServer server) {
        return otherStandbys(server)
                .filter(other -> obstacle(server.view(), other).isEmpty())
                .toList();
    }

    private static String describeOthers(TargetServer server) {
        String reasons = otherStandbys(server)
                .flatMap(other -> obstacle(server.view(), other).map(why -> other.id() + " " + why).stream())
                .collect(Collectors.joining(", "));
        return reasons.isEmpty() ? "" : " (" + reasons + ")";
    }

    private static Stream<Member> otherStandbys(TargetServer server) {
        return server.view().dataMembersExcept(server.view().primary()).stream()
                .filter(other -> !other.id().equals(server.node()));
    }

    /** Returns why a standby does not count as a copy. A standby whose rebuild was just requested still streams for a moment. */
    private static Optional<String> obstacle(ClusterView view, Member standby) {
        Optional<NodeStatus> status = view.fresh(standby.id());
        return when(!standby.canBeSynchronous(), "cannot be a synchronous standby")
                .or(() -> when(status.isEmpty(), "has not reported its status recently"))
                .or(() -> when(!view.streamsFromPrimary(standby.id()), "is not streaming"))
                .or(() -> when(status.filter(NodeStatus::leavesSync).isPresent(), "is about to be stopped or rebuilt"));
    }
}
