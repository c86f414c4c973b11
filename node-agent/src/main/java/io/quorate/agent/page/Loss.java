package io.quorate.agent.page;

import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Promotion;
import java.util.Optional;

/** What the beginning of an epoch has cost. The log records the bytes that are known to be lost, so 0 alone does not mean "nothing". Pure. */
enum Loss {
    /** There was no primary before. */
    FIRST,
    NOTHING,
    /** WAL was given up that no client had been told of. */
    UNACKNOWLEDGED,
    NOT_KNOWN,
    WRITES;

    /** @param before the promotion before this one; empty where the history begins */
    static Loss of(Promotion promotion, Optional<Promotion> before, Durability durability) {
        String reason = promotion.reason();
        boolean isRecovered = before.filter(
                        last -> last.epoch().recovery() != promotion.epoch().recovery())
                .isPresent();
        boolean isForced = reason.startsWith("failover to ") || isRecovered;
        boolean isHandedOver = reason.startsWith("switchover from ")
                || before.filter(last -> last.holder().equals(promotion.holder()))
                        .isPresent();
        boolean isPromised = !isForced && durability != Durability.ASYNC;
        if (promotion.lostBytes() > 0) {
            return isPromised ? UNACKNOWLEDGED : WRITES;
        }
        if (before.isEmpty() && !isForced) {
            return FIRST;
        }
        return isPromised || (isHandedOver && !isForced) ? NOTHING : NOT_KNOWN;
    }
}
