package io.quorate.agent.core.loop;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.ClusterCommand.ReleaseLease;
import io.quorate.consensus.command.ClusterCommand.RenewLease;
import io.quorate.consensus.command.ClusterCommand.RenewLeaseFor;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lease;
import io.quorate.consensus.model.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Checks the safety guarantees at every event of the fakes. It knows more than any agent: the newest state of the Raft
 * log, and until when each node may write according to the renewals that it sent and knows to be applied. It computes
 * deadlines independently of the agent's clock. Guarded by the lock of {@link FakeServers}.
 */
final class SafetyCheck implements ServerEvents {
    private final FakeServers world;
    private final VirtualTime time;
    private final Supplier<ClusterState> newest;
    private final Map<NodeId, FakeGuard> guards = new HashMap<>();
    private final Map<NodeId, Tenure> tenures = new HashMap<>();
    private final Map<NodeId, Long> boundResumes = new HashMap<>();
    private final Map<NodeId, Shortening> shortenings = new HashMap<>();
    private final List<String> violations = Collections.synchronizedList(new ArrayList<>());

    /**
     * Creates the check.
     *
     * @param newest the state after all entries of the Raft log, whether or not any node has applied them
     */
    SafetyCheck(FakeServers world, VirtualTime time, Supplier<ClusterState> newest) {
        this.world = world;
        this.time = time;
        this.newest = newest;
    }

    void guardedBy(NodeId node, FakeGuard guard) {
        synchronized (world) {
            guards.put(node, guard);
        }
    }

    List<String> violations() {
        return List.copyOf(violations);
    }

    /**
     * Records a proposal. A renewal counts from this moment at the latest, and renewals sent before a release no longer
     * count.
     */
    Attempt proposed(NodeId node, ClusterCommand command) {
        synchronized (world) {
            if (command instanceof ReleaseLease release) {
                tenures.put(release.holder(), new Tenure());
            }
            if (command instanceof RenewLeaseFor renewal && isShorter(renewal)) {
                Shortening now = new Shortening(renewal.epoch(), renewal.renewalsSeen());
                if (!now.equals(shortenings.put(node, now))) {
                    bind(node, deadlineOf(time.now(), renewal.duration()));
                }
            }
            return new Attempt(node, command, time.now(), recordedDuration(), tenure(node));
        }
    }

    private boolean isShorter(RenewLeaseFor renewal) {
        return renewal.duration().compareTo(recordedDuration()) < 0;
    }

    private Duration recordedDuration() {
        return newest.get().lease().map(Lease::duration).orElse(ClusterSettings.DEFAULT.leaseDuration());
    }

    /**
     * Limits a node's deadline. A shorter renewal may end the lease sooner than the previous one, whose deadline then
     * no longer counts.
     */
    private void bind(NodeId node, Duration latest) {
        FakeGuard guard = guards.get(node);
        require(
                guard == null
                        || guard.deadline()
                                .filter(armed -> armed.compareTo(latest) > 0)
                                .isEmpty(),
                node + " renews until " + latest + " at most, and its guard has a later deadline");
        tenures.put(node, tenure(node).boundBy(latest));
    }

    void answered(Attempt attempt, ProposalOutcome outcome) {
        synchronized (world) {
            boolean isSameTenure = tenure(attempt.node()).isSameAs(attempt.tenure());
            if (outcome.isApplied() && isSameTenure) {
                earn(attempt);
            }
        }
        check();
    }

    private void earn(Attempt attempt) {
        Tenure tenure = tenure(attempt.node());
        if (attempt.command() instanceof RenewLease renewal) {
            tenures.put(
                    attempt.node(), tenure.extendedTo(deadlineOf(attempt.at(), attempt.recorded()), renewal.epoch()));
        } else if (attempt.command() instanceof RenewLeaseFor renewal) {
            Duration until = deadlineOf(attempt.at(), renewal.duration());
            tenures.put(attempt.node(), tenure.extendedTo(until, renewal.epoch()));
        }
    }

    private static Duration deadlineOf(Duration sentAt, Duration duration) {
        return sentAt.plus(duration).minus(ClusterSettings.DEFAULT.leaseMargin());
    }

    /**
     * Checks after any change that a writable server belongs to the lease holder, and has a guard that will kill it.
     */
    void check() {
        synchronized (world) {
            List<FakePostgresServer> writable =
                    world.all().stream().filter(FakePostgresServer::isWritable).toList();
            require(writable.size() <= 1, "more than one server accepts writes: " + writable);
            writable.stream().filter(FakePostgresServer::serves).forEach(this::requireEveryAcknowledgedCommit);
            for (FakePostgresServer server : writable) {
                require(isHolder(server.node()), server.node() + " accepts writes and does not hold the lease");
                require(isGuarded(server.node()), server.node() + " accepts writes and no guard will end it");
            }
        }
    }

    /**
     * Checks that the server has every commit that any server has acknowledged. This does not apply to async
     * durability.
     */
    private void requireEveryAcknowledgedCommit(FakePostgresServer server) {
        if (newest.get().settings().durability() == Durability.ASYNC) {
            return;
        }
        for (FakePostgresServer other : world.all()) {
            other.replication().acknowledged().stream()
                    .filter(commit -> !server.holds(commit.at()))
                    .findFirst()
                    .ifPresent(lost -> require(false, server.node() + " serves and has lost " + lost));
        }
    }

    @Override
    public Duration promotionPrepared(NodeId node) {
        return time.now();
    }

    @Override
    public void promotionCalled(NodeId node, long postmaster, Duration asked) {
        synchronized (world) {
            if (!isRunning(node, postmaster)) {
                // The server was killed after the lease check, so the call has no effect.
                return;
            }
            require(isHolder(node), node + " promotes and does not hold the lease");
            require(mayWrite(node, asked), node + " promotes without a lease that it has earned: " + tenure(node));
        }
    }

    private boolean isRunning(NodeId node, long postmaster) {
        return world.all().stream()
                .filter(server -> server.node().equals(node))
                .anyMatch(server -> server.postmaster().equals(Optional.of(postmaster)));
    }

    @Override
    public void becameWritable(NodeId node) {
        check();
    }

    @Override
    public void clientsAdmitted(NodeId node) {
        require(isHolder(node), node + " admits clients and does not hold the lease");
        require(mayWrite(node, time.now()), node + " admits clients without a lease that it has earned");
    }

    /**
     * Checks that a guard was armed with a deadline that a renewal has earned or, once per resume, that its renewal is
     * about to earn.
     */
    void armed(NodeId node, Duration deadline) {
        boolean isEarned = tenure(node)
                .until()
                .filter(until -> deadline.compareTo(until) <= 0)
                .isPresent();
        if (!isEarned && isFirstOfResume(node) && deadline.compareTo(deadlineOf(time.now(), recordedDuration())) <= 0) {
            // The lease cannot expire before such a renewal is applied, and that renewal then earns the same deadline.
            tenures.put(node, tenure(node).extendedTo(deadline, newest.get().lastEpoch()));
            return;
        }
        require(
                isEarned,
                "the guard of " + node + " was armed until " + deadline + ", which no renewal has earned: "
                        + tenure(node));
    }

    private boolean isFirstOfResume(NodeId node) {
        long number = newest.get().pause().resumeNumber();
        return isResuming() && !Long.valueOf(number).equals(boundResumes.put(node, number));
    }

    private boolean isResuming() {
        return newest.get().isLeasePaused();
    }

    private boolean isHolder(NodeId node) {
        return newest.get().lease().filter(lease -> lease.holder().equals(node)).isPresent();
    }

    /** Returns true if the lease cannot expire, or has been earned beyond this moment. */
    private boolean mayWrite(NodeId node, Duration moment) {
        boolean isEarned = tenure(node)
                .until()
                .filter(until -> moment.compareTo(until) < 0)
                .isPresent();
        boolean isOfThisLease = tenure(node).epoch().equals(newest.get().lastEpoch());
        return (isEarned && isOfThisLease) || isResuming();
    }

    private boolean isGuarded(NodeId node) {
        FakeGuard guard = guards.get(node);
        boolean isArmed = guard != null
                && guard.killsBy()
                        .filter(until -> time.now().compareTo(until) <= 0)
                        .isPresent();
        return isArmed || (guard != null && (guard.wasJustKilled() || (guard.isPaused() && isResuming())));
    }

    private Tenure tenure(NodeId node) {
        return tenures.computeIfAbsent(node, _ -> new Tenure());
    }

    private void require(boolean holds, String violation) {
        if (!holds) {
            violations.add("at " + time.now() + ": " + violation);
        }
    }

    /**
     * A proposal in flight.
     *
     * @param recorded the duration of the lease when the proposal was sent
     */
    record Attempt(NodeId node, ClusterCommand command, Duration at, Duration recorded, Tenure tenure) {}

    /**
     * Identifies one shortening of the lease. Several renewals may be sent before one is applied, and that one is the
     * last to shorten it.
     */
    private record Shortening(Epoch epoch, long renewalsSeen) {}

    /** One period of holding a lease, which ends when a release is sent. */
    private static final class Tenure {
        private final Object identity;
        private final Optional<Duration> until;
        private final Epoch epoch;

        Tenure() {
            this(new Object(), Optional.empty(), Epoch.NONE);
        }

        private Tenure(Object identity, Optional<Duration> until, Epoch epoch) {
            this.identity = identity;
            this.until = until;
            this.epoch = epoch;
        }

        Optional<Duration> until() {
            return until;
        }

        Epoch epoch() {
            return epoch;
        }

        boolean isSameAs(Tenure other) {
            return identity.equals(other.identity);
        }

        Tenure boundBy(Duration latest) {
            Optional<Duration> bound = until.map(known -> known.compareTo(latest) < 0 ? known : latest);
            return new Tenure(new Object(), bound, epoch);
        }

        /** Extends the deadline. It never moves backwards. */
        Tenure extendedTo(Duration deadline, Epoch in) {
            boolean isLater =
                    until.filter(known -> known.compareTo(deadline) >= 0).isEmpty();
            return isLater ? new Tenure(identity, Optional.of(deadline), in) : this;
        }

        @Override
        public String toString() {
            return until.map(known -> "earned until " + known + " in epoch " + epoch)
                    .orElse("nothing earned");
        }
    }
}
