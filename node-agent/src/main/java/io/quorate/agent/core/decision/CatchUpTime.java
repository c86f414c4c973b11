package io.quorate.agent.core.decision;

import io.quorate.agent.core.decision.sync.StandbySelection;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.WalRates;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.Optional;

/**
 * Estimates how long a standby would need to catch up if the primary stopped writing now. Clients wait that long in a
 * switchover. Under a steady load a standby is always many megabytes behind, yet may need only a fraction of a second.
 *
 * @param bytesToReceive the WAL of the primary that the standby has not received
 * @param bytesToReplay the WAL of the primary that the standby has not replayed, including {@code bytesToReceive}
 * @param rates the recent rates of the standby; empty if they have not been measured yet
 * @param headStart by how much the standby's report is older than the primary's. The standby has kept working since
 */
public record CatchUpTime(
        NodeId node, long bytesToReceive, long bytesToReplay, Optional<WalRates> rates, Duration headStart) {
    /** The longest time that the target of a switchover may need. */
    public static final Duration LIMIT = Duration.ofSeconds(3);

    /** Returns the estimate, or empty if the standby's position cannot be compared with that of a primary. */
    public static Optional<CatchUpTime> of(ClusterView view, NodeId node) {
        return view.lagOf(node).map(lag -> {
            SeenStatus standby = view.seen(node).orElseThrow();
            Duration older = standby.age()
                    .minus(view.primary().flatMap(view::seen).orElseThrow().age());
            return new CatchUpTime(
                    node,
                    lag,
                    lag + standby.status().bytesToReplay(),
                    standby.walRates(),
                    older.isNegative() ? Duration.ZERO : older);
        });
    }

    /** Returns why the standby would not catch up within {@link #LIMIT}, or empty if it is known that it would. */
    public static Optional<String> obstacle(ClusterView view, NodeId node) {
        return receiveObstacle(view, node)
                .or(() -> of(view, node)
                        .flatMap(time -> time.tooSlow("replay", time.bytesToReplay, time.rates.map(WalRates::replayed)))
                        .map(reason -> reason + "; queries on the standby may delay replay"));
    }

    /** Returns why the standby would not even receive the remaining WAL within {@link #LIMIT}. */
    public static Optional<String> receiveObstacle(ClusterView view, NodeId node) {
        return of(view, node)
                .map(time -> time.tooSlow("receive", time.bytesToReceive, time.rates.map(WalRates::received)))
                .orElseGet(() -> Optional.of(LossLimit.unknownLag(node)));
    }

    private Optional<String> tooSlow(String verb, long bytes, Optional<Long> rate) {
        // The rate of an almost idle standby says nothing about how fast it could work.
        if (bytes <= StandbySelection.CAUGHT_UP_LAG_BYTES) {
            return Optional.empty();
        }
        String backlog = node + " has " + (bytes >> 20) + " MB to " + verb;
        if (rate.isEmpty()) {
            return Optional.of(backlog + ", and its rate has not been measured yet");
        }
        if (rate.get() == 0) {
            return Optional.of(backlog + " and is making no progress");
        }
        Duration needed =
                Duration.ofMillis(Math.round(bytes * 1e3 / rate.get())).minus(headStart);
        return needed.compareTo(LIMIT) <= 0
                ? Optional.empty()
                : Optional.of(backlog + ", which would block writes for about " + Wording.seconds(needed)
                        + " at its current rate, but the limit is " + Wording.seconds(LIMIT));
    }
}
