package io.quorate.agent.page;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.decision.Wording;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Promotion;
import java.util.List;
import java.util.Optional;

/** The last epochs that had a primary, the newest first: why each began, when, and what that has cost. Pure. */
final class Epochs {
    static final int SHOWN = 8;

    private Epochs() {}

    static void write(ArrayNode epochs, ClusterState state, Arrivals arrivals) {
        List<Promotion> history = state.history();
        for (int i = history.size() - 1; i >= 0 && epochs.size() < SHOWN; i--) {
            Promotion promotion = history.get(i);
            if (promotion.number() == 1) {
                Optional<Promotion> before = i == 0 ? Optional.empty() : Optional.of(history.get(i - 1));
                ObjectNode epoch = epochs.addObject();
                write(epoch, promotion, before, state);
                begun(epoch, promotion, state.decisions(), arrivals);
            }
        }
    }

    private static void write(ObjectNode epoch, Promotion promotion, Optional<Promotion> before, ClusterState state) {
        epoch.put("epoch", promotion.epoch().number())
                .put("primary", promotion.holder().name())
                .put("before", before.map(last -> last.holder().name()).orElse(null))
                .put("timeline", promotion.timeline().number())
                .put("reason", Discretion.ofRule(promotion.reason()))
                .put(
                        "loss",
                        Wording.word(Loss.of(promotion, before, state.settings().durability())))
                .put("lost_bytes", promotion.lostBytes());
        state.replacements().stream()
                .filter(replacement -> replacement.epoch().equals(promotion.epoch()))
                .forEach(replacement -> epoch.put("replaced_by", replacement.requestedBy()));
    }

    /** The history has no times; the new primary tells of its promotion. An epoch whose first events are gone has none. */
    private static void begun(ObjectNode epoch, Promotion promotion, DecisionLog log, Arrivals arrivals) {
        List<LoggedDecision> events = log.latest();
        if (events.isEmpty() || (log.firstNumber() > 1 && events.get(0).epoch().compareTo(promotion.epoch()) >= 0)) {
            return;
        }
        String told = "is primary of epoch " + promotion.epoch();
        for (int i = 0; i < events.size(); i++) {
            if (events.get(i).what().equals(told)) {
                EventsDocument.time(epoch, events.get(i), arrivals.of(log.firstNumber() + i));
                return;
            }
        }
    }
}
