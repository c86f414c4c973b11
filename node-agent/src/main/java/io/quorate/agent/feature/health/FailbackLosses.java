package io.quorate.agent.feature.health;

import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.observation.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds back a failback that is due for as long as it would lose data. This class is not thread-safe. */
final class FailbackLosses {
    private static final Logger LOG = LoggerFactory.getLogger(FailbackLosses.class);
    private static final Duration BETWEEN_CHECKS = Duration.ofMinutes(1);

    private final Function<ClusterView, SwitchoverLosses> probe;
    private boolean isWaiting;
    private long checkedAt;

    FailbackLosses(Function<ClusterView, SwitchoverLosses> probe) {
        this.probe = probe;
    }

    /** Returns true if a check has just found no loss. A check can open sessions, so a waiting failback repeats it rarely. */
    boolean allowsFailback(ClusterView view, long nanos) {
        if (isWaiting && nanos - checkedAt < BETWEEN_CHECKS.toNanos()) {
            return false;
        }
        List<String> losses = probe.apply(view).descriptions();
        if (!losses.isEmpty() && !isWaiting) {
            LOG.atWarn().log("the failback to the preferred site waits: {}", String.join("; ", losses));
        }
        isWaiting = !losses.isEmpty();
        checkedAt = nanos;
        return !isWaiting;
    }
}
