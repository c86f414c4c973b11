package io.quorate.chaos.scenario;

import io.quorate.chaos.lab.InfrastructureException;
import io.quorate.chaos.lab.Lab;
import io.quorate.client.model.ClusterHealth;
import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.Durability;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/** Waits for the cluster status to meet a condition. */
final class StatusWatch {
    private static final Duration PAUSE = Duration.ofMillis(300);

    private final Lab lab;

    StatusWatch(Lab lab) {
        this.lab = lab;
    }

    /**
     * Returns true if there is one primary, every standby is streaming and every node is reachable, and, unless
     * durability is async, the epoch is established with a synchronous standby.
     */
    static boolean isHealthy(ClusterStatus status) {
        return ClusterHealth.of(status) == ClusterHealth.HEALTHY
                && (status.getSettings().getDurability() == Durability.DURABILITY_ASYNC || isEstablished(status));
    }

    private static boolean isEstablished(ClusterStatus status) {
        return status.getLease().getEpoch() == status.getSync().getEpoch()
                && status.getSync().getMembersCount() > 0;
    }

    /** Returns the first status that meets the condition, or empty if there is none within the limit. */
    Optional<ClusterStatus> await(Duration limit, Predicate<ClusterStatus> condition) {
        long end = System.nanoTime() + limit.toNanos();
        while (true) {
            Optional<ClusterStatus> status = lab.status().filter(condition);
            if (status.isPresent() || System.nanoTime() - end > 0) {
                return status;
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }

    /**
     * Returns the first status that meets the condition.
     *
     * @throws InfrastructureException if there is none within the limit; the message contains the current status
     */
    ClusterStatus require(String what, Duration limit, Predicate<ClusterStatus> condition) {
        return await(limit, condition)
                .orElseThrow(() -> new InfrastructureException("timed out waiting for " + what + " after "
                        + limit.toSeconds() + " s; the cluster status is " + lab.status()));
    }
}
