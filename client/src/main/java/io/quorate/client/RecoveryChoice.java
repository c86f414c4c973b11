package io.quorate.client;

import io.quorate.proto.v1.PlanRecoveryReply;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * Selects, from the survivors' recovery plans, the one that all survivors can accept. This class has no side effects.
 */
final class RecoveryChoice {
    private static final Comparator<Map.Entry<String, PlanRecoveryReply>> BY_LOG =
            Comparator.<Map.Entry<String, PlanRecoveryReply>>comparingLong(
                            each -> each.getValue().getLogTerm())
                    .thenComparingLong(each -> each.getValue().getLogIndex());

    private RecoveryChoice() {}

    /**
     * Selects the plan of the survivor with the most recent Raft log. If a survivor has already accepted a recovery
     * order, its plan is selected instead, because it accepts no other.
     *
     * @param plans the plan of every survivor, by name
     * @return Done, or Refused if no plan suits all survivors
     */
    static Outcome<PlanRecoveryReply> of(SortedMap<String, PlanRecoveryReply> plans) {
        List<Map.Entry<String, PlanRecoveryReply>> taken = plans.entrySet().stream()
                .filter(each -> each.getValue().getAlreadyTaken())
                .toList();
        Map.Entry<String, PlanRecoveryReply> furthest =
                plans.entrySet().stream().max(BY_LOG).orElseThrow();
        Map.Entry<String, PlanRecoveryReply> chosen = taken.isEmpty() ? furthest : taken.get(0);
        Optional<String> obstacle = plans.entrySet().stream()
                .flatMap(each -> disagreement(plans.keySet(), chosen, each).stream())
                .findFirst();
        if (obstacle.isPresent()) {
            return new Outcome.Refused<>(obstacle.get());
        }
        if (BY_LOG.compare(chosen, furthest) < 0) {
            return new Outcome.Refused<>(chosen.getKey()
                    + " has already accepted a recovery order that is based on an older Raft log than that of "
                    + furthest.getKey() + ", and cannot accept another: add one of the two nodes to --lost");
        }
        return new Outcome.Done<>(chosen.getValue());
    }

    private static Optional<String> disagreement(
            Set<String> survivors,
            Map.Entry<String, PlanRecoveryReply> chosen,
            Map.Entry<String, PlanRecoveryReply> other) {
        PlanRecoveryReply plan = other.getValue();
        if (!survivors.equals(Set.copyOf(plan.getSurvivorsList()))) {
            return Optional.of(other.getKey()
                    + (plan.getAlreadyTaken() ? " has already accepted a recovery order" : " would continue")
                    + " with the survivors " + String.join(", ", plan.getSurvivorsList()) + " instead of "
                    + String.join(", ", survivors) + ": list all other nodes in --lost");
        }
        if (plan.getRecovery() != chosen.getValue().getRecovery()) {
            return Optional.of(other.getKey() + " is at recovery " + plan.getRecovery() + ", but " + chosen.getKey()
                    + " is at recovery " + chosen.getValue().getRecovery()
                    + ": they are not survivors of the same Raft group");
        }
        boolean isAnother = plan.getAlreadyTaken()
                && !plan.getOrder().equals(chosen.getValue().getOrder());
        return isAnother
                ? Optional.of(
                        chosen.getKey() + " and " + other.getKey()
                                + " have already accepted different recovery orders, and cannot accept another: add one of the two nodes to --lost")
                : Optional.empty();
    }
}
