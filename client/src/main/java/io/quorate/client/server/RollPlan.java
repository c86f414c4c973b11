package io.quorate.client.server;

import io.quorate.client.model.DataNodes;
import io.quorate.proto.v1.ClusterStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * In which order the servers of a cluster are restarted.
 *
 * @param before standbys, one after the other, before the primary
 * @param primary empty when it is left as it is
 * @param isInPlace the primary comes back as primary; else a standby takes over
 * @param after standbys that come after it, because they must not have less than the primary; one that waits for other settings as well
 *     is also among those before
 * @param lowered the parameters of which the primary gets less
 */
public record RollPlan(
        List<String> before, Optional<String> primary, boolean isInPlace, List<String> after, Set<String> lowered) {
    public RollPlan {
        before = List.copyOf(before);
        after = List.copyOf(after);
        lowered = Set.copyOf(lowered);
    }

    /** @param wantsInPlace else so only where there is nobody who could take over, and where the primary is to get less than it has */
    public static RollPlan of(
            ClusterStatus status, Predicate<String> isChosen, boolean wantsInPlace, PendingSettings pending) {
        List<String> all = DataNodes.names(status);
        Predicate<String> isPrimary = status.getPrimary()::equals;
        List<String> standbys =
                all.stream().filter(isChosen.and(isPrimary.negate())).toList();
        Optional<String> primary = all.stream().filter(isChosen.and(isPrimary)).findFirst();
        Set<String> lowered = primary.map(pending::lowered).orElse(Set.of());
        if (lowered.isEmpty()) {
            return new RollPlan(standbys, primary, wantsInPlace || all.size() == 1, List.of(), lowered);
        }
        List<String> before = standbys.stream().filter(pending::hasOthers).toList();
        List<String> after = standbys.stream()
                .filter(node -> !before.contains(node) || pending.isLoweredWith(node, lowered))
                .toList();
        return new RollPlan(before, primary, true, after, lowered);
    }

    /** Those of them whose PostgreSQL is not an operator's for now. */
    public static List<String> lookedAfter(ClusterStatus status) {
        List<String> nodes = new ArrayList<>(DataNodes.names(status));
        status.getMembersList().stream()
                .filter(member -> member.getMember().getMaintenanceAsked())
                .forEach(member -> nodes.remove(member.getMember().getName()));
        return nodes;
    }

    /** In their order; a name may come twice. */
    public List<String> nodes() {
        List<String> nodes = new ArrayList<>(before);
        primary.ifPresent(nodes::add);
        nodes.addAll(after);
        return nodes;
    }

    /** @param index in {@link #nodes} */
    public boolean isAfterPrimary(int index) {
        return index >= nodes().size() - after.size();
    }
}
