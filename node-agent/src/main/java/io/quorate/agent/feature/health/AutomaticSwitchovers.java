package io.quorate.agent.feature.health;

import io.quorate.agent.core.decision.Degradation;
import io.quorate.agent.core.decision.PortEvidence;
import io.quorate.agent.core.decision.operator.DefectiveDisk;
import io.quorate.agent.core.decision.operator.DegradedSwitchover;
import io.quorate.agent.core.decision.operator.DiskSwitchover;
import io.quorate.agent.core.decision.operator.Failback;
import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.Workload;
import io.quorate.agent.postgres.monitor.ServerHealth;
import io.quorate.common.EventCode;
import io.quorate.common.LegacyText;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.log.Proposals;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests a switchover when only the primary is out of disk space or has a bad link, or a failback is due. The
 * preconditions are those of an operator's request. It also reports to the control loop when a defective disk may cause a failover.
 * This task runs apart from the health checks, which a slow disk delays.
 */
public final class AutomaticSwitchovers {
    private static final Logger LOG = LoggerFactory.getLogger(AutomaticSwitchovers.class);

    /**
     * The delay before requesting a switchover. It gives standbys whose disks fill up together with the primary's the
     * time to report that.
     */
    private static final Duration BEFORE_SWITCHOVER = Duration.ofSeconds(5);

    private static final Duration BETWEEN_SWITCHOVERS = Duration.ofMinutes(1);
    private static final Duration BETWEEN_FAILBACKS = Duration.ofHours(1);
    private static final Duration WORKLOAD_VALID = Duration.ofSeconds(8);
    private static final Duration PROPOSAL = Duration.ofSeconds(5);

    private final NodeId self;
    private final Supplier<ClusterView> views;
    private final Proposals proposals;
    private final Journal journal;

    private final AutomaticSwitchover fullDisk = new AutomaticSwitchover(
            EventCode.DISK_SWITCHOVER,
            LegacyText.FOR_FULL_DISK,
            "the primary is out of disk space",
            BETWEEN_SWITCHOVERS,
            ReasonFields.NONE);
    private final AutomaticSwitchover failback = new AutomaticSwitchover(
            EventCode.FAILBACK,
            LegacyText.FOR_FAILBACK,
            "the preferred site is ready again",
            BETWEEN_FAILBACKS,
            ReasonFields.NONE);
    private final AutomaticSwitchover degraded = new AutomaticSwitchover(
            EventCode.DEGRADED_SWITCHOVER,
            " (degraded)",
            "the primary's network is degraded or its port is blocked",
            BEFORE_SWITCHOVER,
            ReasonFields.NONE.with(ReasonFields.Flag.DEGRADED));
    private final Optional<SwitchoverLimits> limits;
    private final Optional<FailbackLosses> failbackLosses;
    private final Optional<WorkloadProbe> probe;
    private volatile Optional<String> obstacle = Optional.empty();
    private volatile Sampled sampled = new Sampled(Workload.UNKNOWN, System.nanoTime());

    private record Sampled(Workload workload, long nanos) {}

    public AutomaticSwitchovers(
            NodeId self,
            Optional<ServerHealth> server,
            HealthMonitor monitor,
            Supplier<ClusterView> views,
            Proposals proposals,
            Journal journal) {
        this.self = self;
        this.views = views;
        this.proposals = proposals;
        this.journal = journal;
        this.limits = server.map(
                health -> new SwitchoverLimits(self, health.files().data(), health::mayHaveSlots, System.nanoTime()));
        this.failbackLosses = server.map(health -> new FailbackLosses(health.losses()::find));
        this.probe = monitor.workloadProbe();
    }

    /** Returns why this degraded primary does not hand over. May be called from any thread. */
    public Optional<String> obstacle() {
        return obstacle;
    }

    /** Returns the latest workload, or an unknown one while this task hangs on a volume. May be called from any thread. */
    public Workload workload() {
        Sampled latest = sampled;
        return System.nanoTime() - latest.nanos() < WORKLOAD_VALID.toNanos() ? latest.workload() : Workload.UNKNOWN;
    }

    /** Returns true unless this node is the primary, which must notice a reason without delay. */
    public boolean requestIfDue() {
        ClusterView view = views.get();
        fullDisk.requestIfDue(view.state(), DiskSwitchover.target(view, self), BEFORE_SWITCHOVER);
        long now = System.nanoTime();
        limits.ifPresent(own -> own.observe(view, now));
        Optional<NodeId> healthier = DegradedSwitchover.target(view, self);
        Optional<String> held = healthier
                .flatMap(to -> limits)
                .flatMap(own -> own.switchoverObstacle(view.state(), now, System.currentTimeMillis()));
        degraded.requestIfDue(
                view.state(),
                healthier.filter(to -> held.isEmpty()),
                PortEvidence.isPrimaryUnreachable(view) ? Duration.ZERO : BEFORE_SWITCHOVER,
                () -> DegradedSwitchover.isReasonOngoing(view, self));
        failback.requestIfDue(
                view.state(),
                Failback.target(view, self),
                view.state().settings().sites().failbackAfter(),
                () -> failbackLosses.orElseThrow().allowsFailback(view, now));
        Optional<String> diskObstacle = sampleWorkload(view);
        obstacle = held.or(() -> diskObstacle);
        return !view.holder().equals(Optional.of(self));
    }

    /** Publishes the workload. Returns why this primary stays on its slow disk, in words that agents of all versions show. */
    private Optional<String> sampleWorkload(ClusterView view) {
        long now = System.nanoTime();
        boolean isPrimary = view.holder().equals(Optional.of(self));
        Workload workload = probe.map(own -> own.sample(isPrimary)).orElse(Workload.UNKNOWN);
        if (!isPrimary || !DegradedSwitchover.has(view, self, Degradation.Resource.WAL_DISK)) {
            sampled = new Sampled(workload, now);
            return Optional.empty();
        }
        Optional<String> reason = DefectiveDisk.obstacle(view, self)
                .or(() -> limits.orElseThrow().failoverObstacle(view, now, System.currentTimeMillis()));
        sampled = new Sampled(
                reason.isEmpty() ? workload.allowingToGiveWayIn(view.state().lastEpoch()) : workload, now);
        return reason;
    }

    /** A reason for which the primary requests a switchover by itself. */
    private final class AutomaticSwitchover {
        private final EventCode event;
        private final String label;
        private final String reason;
        private final Duration interval;
        private final ReasonFields fields;
        private long possibleSince = System.nanoTime();
        private long earliest = possibleSince;

        AutomaticSwitchover(EventCode event, String label, String reason, Duration interval, ReasonFields fields) {
            this.fields = fields;
            this.event = event;
            this.label = label;
            this.reason = reason;
            this.interval = interval;
        }

        void requestIfDue(ClusterState state, Optional<NodeId> target, Duration delay) {
            requestIfDue(state, target, delay, () -> true);
        }

        /**
         * Requests the switchover once there has been a target for the whole delay, and at most once in each interval. The
         * request waits for a moment at which the last condition holds, which is not evaluated earlier.
         */
        void requestIfDue(ClusterState state, Optional<NodeId> target, Duration delay, BooleanSupplier mayRequest) {
            long now = System.nanoTime();
            if (target.isEmpty()) {
                possibleSince = now;
                return;
            }
            if (now - possibleSince < delay.toNanos() || now - earliest < 0 || !mayRequest.getAsBoolean()) {
                return;
            }
            BeginSwitchover command = new BeginSwitchover(
                    state.lastSwitchoverId() + 1,
                    Switchover.Kind.SWITCHOVER,
                    Optional.of(self),
                    target.get(),
                    self + label,
                    false,
                    fields.in(state));
            ProposalOutcome outcome = proposals.propose(command, PROPOSAL).join();
            earliest = now + (outcome.isApplied() ? interval : BEFORE_SWITCHOVER).toNanos();
            String what = "requested a switchover to " + target.get() + ", because " + reason;
            LOG.atWarn()
                    .addKeyValue("node", self)
                    .addKeyValue("outcome", outcome)
                    .log(what);
            if (outcome.isApplied()) {
                journal.note(Note.of(state.lastEpoch(), event, what));
            }
        }
    }
}
