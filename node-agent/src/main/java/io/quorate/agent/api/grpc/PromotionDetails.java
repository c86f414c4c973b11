package io.quorate.agent.api.grpc;

import io.quorate.agent.core.events.DiscardEvent;
import io.quorate.agent.postgres.format.RestoreMark;
import io.quorate.common.EventCode;
import io.quorate.common.LegacyText;
import io.quorate.common.PromotionCause;
import io.quorate.common.status.Promotions;
import io.quorate.consensus.codec.ModelCodec;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.proto.v1.ClusterHistory;
import io.quorate.proto.v1.DiscardedCommits;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Completes the stored promotions with what other parts of the cluster state know about them. */
final class PromotionDetails {
    private final ClusterState state;
    private final ClusterHistory.Builder history;

    private PromotionDetails(ClusterState state, ClusterHistory.Builder history) {
        this.state = state;
        this.history = history;
    }

    static void addAll(ClusterState state, ClusterHistory.Builder history) {
        state.history().stream()
                .collect(Collectors.groupingBy(Promotion::epoch, LinkedHashMap::new, Collectors.toList()))
                .values()
                .forEach(new PromotionDetails(state, history)::addEpoch);
        for (DiscardEvent event : DiscardEvent.in(state)) {
            history.addDiscarded(DiscardedCommits.newBuilder()
                    .setTimeline(event.timeline())
                    .setNode(event.node().name())
                    .setCommits(event.commits())
                    .setComplete(event.isComplete())
                    .setUnconfirmed(event.isUnconfirmed(state))
                    .setLocation(event.location()));
        }
    }

    private void addEpoch(List<Promotion> promotions) {
        addTimes(promotions);
        List<DatabaseReplacement> replacements = state.replacements().stream()
                .filter(each -> each.epoch().equals(promotions.get(0).epoch()))
                .toList();
        // A replacement abandons the newest timeline, and a restore without a primary begins its epoch.
        List<Promotion> replacing = new ArrayList<>();
        for (int i = 0; i < promotions.size(); i++) {
            boolean followsReplacement = i == 0
                    ? promotions.get(0).fields().cause() == PromotionCause.RESTORE
                    : state.acknowledgements()
                            .abandoned()
                            .contains(promotions.get(i - 1).timeline());
            if (followsReplacement) {
                replacing.add(promotions.get(i));
            }
        }
        // The numbers differ if an earlier storage format has recorded the replacement. The loss then stays unknown.
        boolean isMatched = !replacements.isEmpty() && replacing.size() == replacements.size();
        for (Promotion promotion : promotions) {
            history.addBeganAsync(state.beganAsync(promotion.epoch()));
            if (isMatched && promotion.number() > 1 && replacing.contains(promotion)) {
                addReplacement(promotion, replacements.get(replacing.indexOf(promotion)));
            } else {
                add(promotion, promotion.fields().cause(), reason(promotion), isMatched && promotion.number() > 1);
            }
        }
    }

    private static String reason(Promotion promotion) {
        return promotion.fields().has(ReasonFields.Flag.REQUESTED)
                ? promotion.reason()
                : promotion.reason().replace(" by " + LegacyText.FOR_NODE_STOP, " for a service stop");
    }

    private void addReplacement(Promotion promotion, DatabaseReplacement replacement) {
        List<DatabaseReplacement> earlier =
                state.replacements().subList(0, state.replacements().indexOf(replacement));
        Map<Long, Integer> versions = earlier.stream()
                .collect(Collectors.toMap(DatabaseReplacement::after, DatabaseReplacement::majorVersion, Math::max));
        int previousVersion = versions.getOrDefault(replacement.before(), 0);
        boolean isNewest = versions.values().stream().allMatch(version -> version < replacement.majorVersion());
        String by = " by " + replacement.requestedBy();
        PromotionCause stored = promotion.fields().cause();
        if (earlier.stream().anyMatch(each -> each.before() == replacement.after())) {
            add(promotion, stored, "return to retained data" + by, false);
        } else if (RestoreMark.isIn(replacement.after()) || previousVersion >= replacement.majorVersion()) {
            add(promotion, PromotionCause.RESTORE, "restore" + by, false);
        } else if (previousVersion > 0 && isNewest) {
            add(promotion, stored, "upgrade to PostgreSQL " + replacement.majorVersion() + by, true);
        } else {
            // The previous major version is not stored, and earlier agents did not mark their restores.
            add(
                    promotion,
                    stored,
                    "major upgrade or restore (PostgreSQL " + replacement.majorVersion() + ")" + by,
                    false);
        }
    }

    private void add(Promotion promotion, PromotionCause cause, String reason, boolean isLossless) {
        Promotions.add(
                history,
                ModelCodec.toProto(promotion).toBuilder().setReason(reason).build(),
                cause);
        if (isLossless) {
            history.addLosslessTimelines(promotion.timeline().number());
        }
    }

    /** Adds the time of each promotion's event. If an event is missing, it is unknown which, unless it was the oldest. */
    private void addTimes(List<Promotion> promotions) {
        Promotion first = promotions.get(0);
        List<LoggedDecision> kept = state.decisions().latest();
        List<LoggedDecision> events = kept.stream()
                .filter(event ->
                        event.epoch().equals(first.epoch()) && event.node().equals(first.holder()))
                .filter(event -> EventCode.idOf(event.what(), event.facts()).equals(EventCode.PROMOTED.id()))
                .toList();
        int missing = promotions.size() - events.size();
        boolean areOldestDropped = !kept.isEmpty()
                && state.decisions().firstNumber() > 1
                && kept.get(0).epoch().compareTo(first.epoch()) >= 0;
        for (int i = 0; i < promotions.size(); i++) {
            boolean isKnown = missing == 0 || (missing > 0 && areOldestDropped && i >= missing);
            history.addPromotedAtMs(isKnown ? events.get(i - missing).reportedAtMs() : 0);
        }
    }
}
