package io.quorate.client.status;

import io.quorate.proto.v1.NumberedDecision;
import java.util.List;

/** Which decisions tell how the present epoch came about: those before its grant, and the first ones in it. Pure. */
public final class ChangeOfPrimary {
    private static final int BEFORE = 8;
    private static final int AFTER = 12;

    private ChangeOfPrimary() {}

    /** @param decisions oldest first; a decision carries the epoch that was the last one when it was made, a grant the one before its own */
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
