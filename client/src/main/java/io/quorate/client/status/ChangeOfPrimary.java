package io.quorate.client.status;

import io.quorate.proto.v1.NumberedDecision;
import java.util.List;

/**
 * Selects the decisions that explain how the current epoch began: the last ones before its grant, and the first ones in
 * it. This class has no side effects.
 */
public final class ChangeOfPrimary {
    private static final int BEFORE = 8;
    private static final int AFTER = 12;

    private ChangeOfPrimary() {}

    /**
     * Returns the decisions around the start of the current epoch.
     *
     * @param decisions all decisions, oldest first. Each carries the epoch that was current when it was made, so a
     *     grant carries the epoch before its own.
     */
    public static List<NumberedDecision> of(List<NumberedDecision> decisions) {
        if (decisions.isEmpty()) {
            return List.of();
        }
        long epoch = decisions.stream()
                .mapToLong(each -> each.getDecision().getEpoch())
                .max()
                .orElseThrow();
        int first = 0;
        while (decisions.get(first).getDecision().getEpoch() != epoch) {
            first++;
        }
        return decisions.subList(Math.max(0, first - BEFORE), Math.min(decisions.size(), first + AFTER));
    }
}
