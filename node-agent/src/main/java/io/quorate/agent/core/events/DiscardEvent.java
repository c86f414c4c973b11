package io.quorate.agent.core.events;

import io.quorate.agent.core.decision.AcceptedLoss;
import io.quorate.agent.core.observation.RetainedCommits;
import io.quorate.common.EventCode;
import io.quorate.common.status.DiscardedText;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.LoggedDecision;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalHistory;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The event with which a node reports the commits that its rejoin has discarded. The promotion history takes them from
 * the event log, so the format of the facts must not change.
 *
 * @param timeline the timeline of the promotion that left the commits behind; 0 if that is not in the history, as in a
 *     standby cluster
 * @param isComplete false if the number of commits is a minimum
 */
public record DiscardEvent(NodeId node, long timeline, long commits, boolean isComplete, String location) {
    private static final Pattern FACTS =
            Pattern.compile("timeline: ([0-9]{1,10})\ncommits: ([0-9]{1,18})\ncomplete: (true|false)\nlocation: (.*)");

    static DiscardEvent of(NodeId node, RetainedCommits retained, ClusterState state) {
        WalHistory history = state.walHistory();
        Timeline fork = retained.forkTimeline();
        long timeline = history.promotionFrom(fork)
                // The timelines of a standby cluster's source would otherwise pass for unreported promotions.
                .filter(next -> next.parentTimeline().equals(fork)
                        || history.promotionTo(fork).isPresent())
                .map(next -> next.timeline().number())
                .orElse(0L);
        return new DiscardEvent(node, timeline, retained.count(), retained.isComplete(), retained.location());
    }

    /** Returns the events that the event log still has, oldest first. */
    public static List<DiscardEvent> in(ClusterState state) {
        return state.decisions().latest().stream()
                .filter(event -> event.facts().contains(EventCode.COMMITS_DISCARDED.asFact()))
                .flatMap(event -> decode(event).stream())
                .distinct()
                .toList();
    }

    private static Optional<DiscardEvent> decode(LoggedDecision event) {
        return Optional.of(FACTS.matcher(String.join("\n", EventCode.withoutCode(event.facts()))))
                .filter(Matcher::lookingAt)
                .map(facts -> new DiscardEvent(
                        event.node(),
                        Long.parseLong(facts.group(1)),
                        Long.parseLong(facts.group(2)),
                        Boolean.parseBoolean(facts.group(3)),
                        facts.group(4)));
    }

    Note toNote(ClusterState state) {
        return Note.of(
                state.lastEpoch(),
                EventCode.COMMITS_DISCARDED,
                DiscardedText.retained(commits, isComplete, isUnconfirmed(state), location),
                List.of(
                        "timeline: " + timeline,
                        "commits: " + commits,
                        "complete: " + isComplete,
                        "location: " + location));
    }

    /** Returns true if it is proven that the synchronous standbys had confirmed none of the commits. */
    public boolean isUnconfirmed(ClusterState state) {
        for (Promotion promotion : state.history()) {
            if (promotion.timeline().number() == timeline) {
                return AcceptedLoss.hasAllConfirmedCommits(state, promotion);
            }
        }
        return false;
    }
}
