package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.ClusterAction.TransferLeadership;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.CoordinatorView;
import io.quorate.agent.core.observation.Latencies;
import io.quorate.agent.core.observation.Latency;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.consensus.model.Layout;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncReplication;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The rules by which the coordinator gives up its role. None excludes a voter from elections. */
final class LeadershipRules {
    private static final Duration SETTLED = Duration.ofSeconds(2);
    private static final Duration BETWEEN_TRANSFERS = Duration.ofSeconds(10);

    /** With this much additional delay in each round trip, a transfer could outlast the lease. */
    private static final int STALLED_MS = 900;

    private static final int PROMPT_MS = 150;

    /** By this age of its last report, a node whose control loop hangs has said so in a response. */
    private static final Duration UNHEARD = Duration.ofMillis(2600);

    /** By this time, an election that does not need an unreachable voter has ended. */
    private static final Duration LONG_VACANCY = AwaitedPromises.MAX_WAIT.plusSeconds(2);

    /** By this renewal, a new primary that does not need an unreachable standby has stopped waiting for it. */
    private static final int LATE_RENEWAL = 10;

    private LeadershipRules() {}

    /** Acts on the latest reports alone, because the renewals take the same path as those reports. */
    static Optional<ClusterAction> leaveWhenPartitioned(CoordinatorView view) {
        if (!mayTry(view)) {
            return Optional.empty();
        }
        ClusterView cluster = view.cluster();
        List<Member> unheard = voters(
                view,
                node -> cluster.seen(node)
                                .filter(seen -> !seen.isFresh(UNHEARD))
                                .isPresent()
                        && !isSlow(cluster, node)
                        && isPrompt(cluster, view.self(), node));
        if (isMajority(view, unheard)) {
            return transferToBest(view, unheard);
        }
        List<Member> delayed = voters(
                view,
                node -> cluster.isReachable(node)
                        && !isSlow(cluster, node)
                        && cluster.latencies(node)
                                .link(view.self())
                                .filter(link -> link.latestMs() >= STALLED_MS)
                                .isPresent());
        boolean reachEachOther = delayed.stream()
                .allMatch(from ->
                        delayed.stream().allMatch(to -> from.equals(to) || isPrompt(cluster, from.id(), to.id())));
        // If its own reports are prompt, the others are describing a stall that has ended.
        boolean isStillDelayed = delayed.stream().noneMatch(to -> isPrompt(cluster, view.self(), to.id()));
        return isMajority(view, delayed) && reachEachOther && isStillDelayed
                ? Optional.of(new ClusterAction.StepDown())
                : Optional.empty();
    }

    static Optional<ClusterAction> leaveWhenDegraded(CoordinatorView view) {
        if (!mayTry(view)
                || Degradation.of(view.cluster(), view.self()).stream()
                        .noneMatch(each -> each.delaysRaft() && each.isSevere())) {
            return Optional.empty();
        }
        List<Member> healthy = voters(view, node -> isHealthy(view, node));
        return isMajority(view, healthy) ? transferToBest(view, healthy) : Optional.empty();
    }

    /**
     * Lets a voter that cannot reach the coordinator learn of an election or a new primary, which may need its promise or
     * its acknowledgement. The successor must reach strictly more voters, so that it has no reason to hand the role back.
     */
    static Optional<ClusterAction> leaveWhenBlocking(CoordinatorView view) {
        boolean isBlocked = view.state()
                .lease()
                .map(lease -> lease.renewals() >= LATE_RENEWAL
                        && view.state().established().isEmpty())
                .orElse(view.withoutHolderFor().compareTo(LONG_VACANCY) > 0);
        if (!isBlocked || !mayTry(view)) {
            return Optional.empty();
        }
        ClusterView cluster = view.cluster();
        List<Member> lost = voters(view, node -> isCut(cluster, view.self(), node));
        List<Member> kept = voters(view, node -> !isCut(cluster, view.self(), node));
        return transferToBest(
                view,
                kept.stream()
                        .filter(next -> isHealthy(view, next.id()))
                        .filter(next -> lost.stream().anyMatch(to -> isPrompt(cluster, next.id(), to.id())))
                        .filter(next -> kept.stream().noneMatch(to -> isCut(cluster, next.id(), to.id())))
                        .toList());
    }

    /** Allows the first attempt of a term early. Later ones are rare, because a failing transfer blocks the Raft log. */
    private static boolean mayTry(CoordinatorView view) {
        boolean isFirst = view.leadingFor().minus(view.sinceTransfer()).compareTo(SETTLED) < 0;
        return view.sinceTransfer().compareTo(isFirst ? SETTLED : BETWEEN_TRANSFERS) > 0;
    }

    /**
     * Moves Raft leadership away from the primary's node and site once it accepts clients. It waits until then because no
     * command is applied during a transfer, and a new primary needs its renewals and records applied before it can
     * accept clients.
     */
    static Optional<ClusterAction> leavePrimary(CoordinatorView view) {
        Optional<NodeId> primary = view.state().established().map(SyncReplication::holder);
        boolean isSettled = view.leadingFor().compareTo(SETTLED) > 0
                && view.sinceTransfer().compareTo(BETWEEN_TRANSFERS) > 0
                && view.state().switchover().isEmpty();
        boolean rejectsClients = primary.flatMap(view.cluster()::fresh)
                .flatMap(NodeStatus::admitsClients)
                .equals(Optional.of(false));
        // The first renewal precedes the promotion. Until the second one, clients are still reconnecting.
        boolean isNew = !view.state().isLeasePaused()
                && view.state().lease().filter(lease -> lease.renewals() == 1).isPresent();
        if (primary.isEmpty() || !isSettled || rejectsClients || isNew) {
            return Optional.empty();
        }
        Layout layout = view.state().layout();
        // A transfer restarts the wait for a lost primary's lease, so only a primary that reports makes its neighbour
        // leave.
        return leave(
                        view,
                        node -> view.cluster().primary().isPresent()
                                && layout.isInSite(node, layout.siteOf(primary.get())))
                .or(() -> leave(view, primary.get()::equals));
    }

    /** Transfers Raft leadership if this node is among those that would fail together with the primary. */
    private static Optional<ClusterAction> leave(CoordinatorView view, Predicate<NodeId> failsWithPrimary) {
        if (!failsWithPrimary.test(view.self())) {
            return Optional.empty();
        }
        List<Member> others = voters(view, node -> !failsWithPrimary.test(node) && isHealthy(view, node));
        // The transfer avoids a Raft election when this node fails. If the other voters could not form a majority, it
        // would only put the lease at risk.
        return isMajority(view, others) ? transferToBest(view, others) : Optional.empty();
    }

    /** Chooses a candidate, but none that would cut off a lease holder that reaches this node. */
    private static Optional<ClusterAction> transferToBest(CoordinatorView view, List<Member> candidates) {
        return candidates.stream()
                .filter(member -> view.cluster()
                        .holder()
                        .filter(holder -> isPrompt(view.cluster(), holder, view.self())
                                && !holder.equals(member.id())
                                && !reaches(view.cluster(), holder, member.id()))
                        .isEmpty())
                .min(Comparator.comparing(
                                (Member member) -> view.cluster().holder().equals(Optional.of(member.id())))
                        .thenComparing(member -> member.kind() != MemberKind.WITNESS)
                        // Prefer a streaming standby, because a node that has just returned is still busy catching up.
                        .thenComparing(member -> !view.cluster().streamsFromPrimary(member.id()))
                        .thenComparing(Member::id))
                .map(member -> new TransferLeadership(member.id()));
    }

    private static List<Member> voters(CoordinatorView view, Predicate<NodeId> condition) {
        return view.state().members().values().stream()
                .filter(member -> member.isVoter() && !member.id().equals(view.self()) && condition.test(member.id()))
                .toList();
    }

    private static boolean isMajority(CoordinatorView view, List<Member> voters) {
        return 2 * voters.size() > view.state().layout().voters().size();
    }

    private static boolean isHealthy(CoordinatorView view, NodeId node) {
        ClusterView cluster = view.cluster();
        // The direct comparison also works while a third voter has no measurement.
        int ownMs = cluster.latencies(view.self())
                .raftDisk()
                .map(Latency::typicalMs)
                .orElse(0);
        return cluster.isReachable(node)
                && !isSlow(cluster, node)
                && cluster.latencies(node)
                        .raftDisk()
                        .filter(disk -> Degradation.isMuchSlower(disk.typicalMs(), ownMs))
                        .isEmpty();
    }

    private static boolean isSlow(ClusterView cluster, NodeId node) {
        return Degradation.find(cluster, node, latency -> Math.max(latency.typicalMs(), latency.latestMs())).stream()
                .anyMatch(Degradation::delaysRaft);
    }

    /**
     * Returns true if the reports over this link have failed for several seconds, and still do. A node that measures its
     * links omits those on which it no longer hears anything.
     */
    private static boolean isCut(ClusterView cluster, NodeId from, NodeId to) {
        Latencies measured = cluster.latencies(from);
        return measured.link(to)
                .map(link -> Math.min(link.typicalMs(), link.latestMs()) >= STALLED_MS)
                .orElse(!from.equals(to) && !measured.links().isEmpty());
    }

    private static boolean reaches(ClusterView cluster, NodeId from, NodeId to) {
        return cluster.latencies(from)
                .link(to)
                .filter(link -> link.latestMs() < STALLED_MS)
                .isPresent();
    }

    private static boolean isPrompt(ClusterView cluster, NodeId from, NodeId to) {
        return cluster.latencies(from)
                .link(to)
                .filter(link -> link.latestMs() < PROMPT_MS)
                .isPresent();
    }
}
