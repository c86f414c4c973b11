package io.quorate.common.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Member;
import io.quorate.proto.v1.MemberKind;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.PauseState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The order in which the servers of a cluster are restarted.
 *
 * @param before the standbys that are restarted one at a time before the primary
 * @param primary the primary, or empty if it is not restarted
 * @param isInPlace true if the primary is restarted without a switchover; otherwise a standby takes over
 * @param after the standbys that are restarted after the primary, because their parameter values must not be lower than
 *     the primary's; a standby that also has other pending changes appears in {@code before} too
 * @param lowered the parameters that are lowered on the primary
 */
public record RollingRestartPlan(
        List<String> before, Optional<String> primary, boolean isInPlace, List<String> after, Set<String> lowered) {
    public RollingRestartPlan {
        before = List.copyOf(before);
        after = List.copyOf(after);
        lowered = Set.copyOf(lowered);
    }

    /**
     * Plans the restart of the chosen nodes.
     *
     * @param wantsInPlace true to restart the primary without a switchover; otherwise that is done only if there is no
     *     fit standby, or if a parameter of the primary is lowered
     */
    public static RollingRestartPlan of(
            ClusterStatus status, Predicate<String> isChosen, boolean wantsInPlace, PendingSettings pending) {
        List<String> all = dataNodes(status);
        // The server of a paused lease holder may be down, and can then only be restarted in place.
        boolean isHolderDown =
                status.getPrimary().isEmpty() && status.getPause().getKind() == PauseState.Kind.KIND_PAUSED;
        Predicate<String> isPrimary = (isHolderDown ? status.getLease().getHolder() : status.getPrimary())::equals;
        List<String> standbys =
                all.stream().filter(isChosen.and(isPrimary.negate())).toList();
        Optional<String> primary = all.stream().filter(isChosen.and(isPrimary)).findFirst();
        Set<String> lowered = primary.map(pending::lowered).orElse(Set.of());
        if (lowered.isEmpty()) {
            boolean hasNoSuccessor = all.size() == 1 || hasOnlyUnfitStandbys(status);
            return new RollingRestartPlan(
                    standbys, primary, wantsInPlace || isHolderDown || hasNoSuccessor, List.of(), lowered);
        }
        List<String> before =
                standbys.stream().filter(pending::hasIndependentChanges).toList();
        List<String> after = standbys.stream()
                .filter(node -> !before.contains(node) || pending.isLoweredWith(node, lowered))
                .toList();
        return new RollingRestartPlan(before, primary, true, after, lowered);
    }

    private static boolean hasOnlyUnfitStandbys(ClusterStatus status) {
        List<MemberStatus> successors = status.getMembersList().stream()
                .filter(member -> isMeantToTakeOver(member))
                .filter(member -> !member.getMember().getName().equals(status.getPrimary()))
                .toList();
        return !successors.isEmpty() && successors.stream().allMatch(MemberStatus::getUnfit);
    }

    private static boolean isMeantToTakeOver(MemberStatus status) {
        Member member = status.getMember();
        boolean isVotingDataNode = member.getKind() == MemberKind.MEMBER_KIND_DATA && !member.getNonVoting();
        boolean isExcluded = member.getPriority() == 0 || member.getMaintenanceAsked();
        return isVotingDataNode
                && !isExcluded
                && status.getStatus().getReplayDelay().isEmpty();
    }

    /** Returns the names of the data nodes that are not in maintenance, so that their agents manage PostgreSQL. */
    public static List<String> managedNodes(ClusterStatus status) {
        List<String> nodes = new ArrayList<>(dataNodes(status));
        status.getMembersList().stream()
                .filter(member -> member.getMember().getMaintenanceAsked())
                .forEach(member -> nodes.remove(member.getMember().getName()));
        return nodes;
    }

    private static List<String> dataNodes(ClusterStatus status) {
        return status.getMembersList().stream()
                .filter(member -> member.getMember().getKind() == MemberKind.MEMBER_KIND_DATA)
                .map(member -> member.getMember().getName())
                .toList();
    }

    /** Returns the nodes in restart order. A node can appear twice. */
    public List<String> nodes() {
        List<String> nodes = new ArrayList<>(before);
        primary.ifPresent(nodes::add);
        nodes.addAll(after);
        return nodes;
    }

    /**
     * Returns true if the restart at the given position follows that of the primary.
     *
     * @param index a position in {@link #nodes}
     */
    public boolean isAfterPrimary(int index) {
        return index >= nodes().size() - after.size();
    }
}
