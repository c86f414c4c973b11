package io.quorate.agent.api.http.ui;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.agent.api.grpc.StatusAnswer;
import io.quorate.agent.core.decision.Wording;
import io.quorate.common.LegacyText;
import io.quorate.common.status.DiscardedText;
import io.quorate.common.status.EpochBegin;
import io.quorate.consensus.codec.ModelCodec;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DecisionLog;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.DiscardedCommits;
import io.quorate.proto.v1.Promotion;
import java.util.List;

/**
 * Lists the most recent epochs that had a primary, newest first, with the reason, the start time and the data loss of
 * each.
 */
final class Epochs {
    static final int SHOWN = 8;

    private Epochs() {}

    static void write(ArrayNode epochs, ClusterState state, EventTimes eventTimes) {
        ClusterHistory.Builder history = StatusAnswer.promotions(state);
        EpochBegin.of(
                        history.build(),
                        ModelCodec.toProto(state.activeSettings()).getDurability())
                .stream()
                .limit(SHOWN)
                .forEach(begin -> {
                    ObjectNode epoch = epochs.addObject();
                    write(epoch, begin, state);
                    addStartTime(epoch, new Epoch(begin.promotion().getEpoch()), state.decisions(), eventTimes);
                });
    }

    private static void write(ObjectNode epoch, EpochBegin begin, ClusterState state) {
        Promotion promotion = begin.promotion();
        epoch.put("epoch", promotion.getEpoch())
                .put("primary", promotion.getHolder())
                .put("before", begin.before().orElse(null))
                .put("timeline", Integer.toUnsignedLong(promotion.getTimeline()))
                .put("reason", Redactor.redactRuleText(promotion.getReason()))
                .put("loss", Wording.word(begin.loss()))
                .put("lost_bytes", promotion.getLostBytes());
        DiscardedText.count(begin.discarded()).ifPresent(count -> {
            epoch.put("discarded", count);
            // The locations are omitted, because the page needs no login.
            begin.discarded().stream()
                    .map(DiscardedCommits::getNode)
                    .distinct()
                    .forEach(epoch.putArray("retained_by")::add);
        });
        state.replacements().stream()
                .filter(replacement -> replacement.epoch().number() == promotion.getEpoch())
                .forEach(replacement -> epoch.put("replaced_by", replacement.requestedBy()));
    }

    /**
     * Adds the start time of the epoch. The promotion history has no times, so this uses the new primary's promotion
     * event. An epoch whose first events have been dropped gets no time.
     */
    private static void addStartTime(ObjectNode epoch, Epoch number, DecisionLog log, EventTimes eventTimes) {
        List<LoggedDecision> events = log.latest();
        if (events.isEmpty() || (log.firstNumber() > 1 && events.get(0).epoch().compareTo(number) >= 0)) {
            return;
        }
        for (int i = 0; i < events.size(); i++) {
            if (LegacyText.isPromotedEvent(events.get(i).what(), number.number())) {
                EventsDocument.addTimes(epoch, events.get(i), eventTimes.of(log.firstNumber() + i));
                return;
            }
        }
    }
}
