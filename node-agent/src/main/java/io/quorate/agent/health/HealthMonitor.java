package io.quorate.agent.health;

import io.quorate.agent.decision.PortEvidence;
import io.quorate.agent.decision.operator.DegradedSwitchover;
import io.quorate.agent.decision.operator.DiskSwitchover;
import io.quorate.agent.decision.operator.Failback;
import io.quorate.agent.events.Journal;
import io.quorate.agent.events.Note;
import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.HealthCondition;
import io.quorate.agent.observation.HealthIssue;
import io.quorate.agent.observation.Latencies;
import io.quorate.agent.os.PeriodicTask;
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
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the {@link ServerHealth}, logs each condition when it begins and ends, and requests a switchover when only the
 * primary is out of disk space or degraded, or a failback is due. This is the same switchover that an operator can request, with the
 * same preconditions in the Raft log.
 */
public final class HealthMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HealthMonitor.class);
    private static final Duration TICK = Duration.ofMillis(250);

    /**
     * The delay before requesting a switchover. It gives standbys whose disks fill up together with the primary's the
     * time to report that.
     */
    private static final Duration BEFORE_SWITCHOVER = Duration.ofSeconds(5);

    private static final Duration BETWEEN_SWITCHOVERS = Duration.ofMinutes(1);
    private static final Duration BETWEEN_FAILBACKS = Duration.ofHours(1);
    private static final Duration BETWEEN_DECISIONS = Duration.ofSeconds(1);
    private static final Duration PROPOSAL = Duration.ofSeconds(5);

    private final NodeId self;
    private final Supplier<ClusterView> views;
    private final Proposals proposals;
    private final Journal journal;
    private final PeriodicTask task = PeriodicTask.of("health-monitor", this::tick, HealthMonitor::logFailure);

    /** Runs apart from the health checks, which a slow disk delays. */
    private final PeriodicTask switchovers =
            PeriodicTask.of("auto-switchover", this::requestSwitchovers, HealthMonitor::logFailure);

    private final Optional<ServerHealth> server;
    private Set<HealthCondition> logged = Set.of();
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
            "the primary is degraded",
            BEFORE_SWITCHOVER,
            ReasonFields.NONE.with(ReasonFields.Flag.DEGRADED));
    private final Optional<SwitchoverLimits> limits;
    private final FlushProbe raftDisk;
    private final Optional<FlushProbe> walDisk;
    private volatile Optional<String> obstacle = Optional.empty();

    /**
     * Creates the monitor without starting it.
     *
     * @param server the health checks of the local server; empty on a witness
     */
    public HealthMonitor(
            NodeId self,
            Path raftDirectory,
            Optional<ServerHealth> server,
            Supplier<ClusterView> views,
            Proposals proposals,
            Journal journal) {
        this.self = self;
        this.server = server;
        this.views = views;
        this.proposals = proposals;
        this.journal = journal;
        this.limits = server.map(
                health -> new SwitchoverLimits(self, health.files().data(), health::diskBytes, System.nanoTime()));
        this.raftDisk = new FlushProbe(raftDirectory, () -> true);
        this.walDisk = server.map(health -> new FlushProbe(health.files().wal(), health::isRunning));
    }

    /** Returns the times of this node's flushes. May be called from any thread, and never blocks. */
    public Latencies latencies() {
        return new Latencies(walDisk.flatMap(FlushProbe::latency), raftDisk.latency(), Map.of(), obstacle);
    }

    public void start() {
        raftDisk.start();
        walDisk.ifPresent(FlushProbe::start);
        task.start(Duration.ZERO, this::untilNextTick);
        switchovers.start(BETWEEN_DECISIONS, BETWEEN_DECISIONS);
    }

    private Duration untilNextTick() {
        return server.flatMap(ServerHealth::untilNextProbe)
                .filter(wait -> wait.compareTo(TICK) > 0)
                .orElse(TICK);
    }

    private void tick() {
        ClusterState state = views.get().state();
        server.ifPresent(health -> health.poll(state.isBootstrapped() && !state.isInMaintenance(self)));
        ClusterView view = views.get();
        server.ifPresent(health -> health.checkDamage(view.statuses().keySet().stream()
                .flatMap(node ->
                        view.fresh(node).flatMap(status -> status.remarks().health()).stream())
                .flatMap(report -> report.missingData().stream())
                .toList()));
        view.fresh(self).flatMap(status -> status.remarks().health()).ifPresent(report -> logChanges(report.issues()));
    }

    private void requestSwitchovers() {
        ClusterView view = views.get();
        fullDisk.requestIfDue(view.state(), DiskSwitchover.target(view, self), BEFORE_SWITCHOVER);
        long now = System.nanoTime();
        limits.ifPresent(own -> own.observe(view, now));
        Optional<NodeId> healthier = DegradedSwitchover.target(view, self);
        obstacle = healthier
                .flatMap(to -> limits)
                .flatMap(own -> own.obstacle(view.state(), now, System.currentTimeMillis()));
        degraded.requestIfDue(
                view.state(),
                healthier.filter(to -> obstacle.isEmpty()),
                PortEvidence.isPrimaryUnreachable(view) ? Duration.ZERO : BEFORE_SWITCHOVER);
        failback.requestIfDue(
                view.state(),
                Failback.target(view, self),
                view.state().settings().sites().failbackAfter());
    }

    private static void logFailure(Exception e) {
        LOG.atError().setCause(e).log("the health check failed unexpectedly, will retry");
    }

    private void logChanges(List<HealthIssue> issues) {
        Set<HealthCondition> present =
                issues.stream().map(HealthIssue::condition).collect(Collectors.toSet());
        issues.stream()
                .filter(issue -> !logged.contains(issue.condition()))
                .forEach(issue -> LOG.atWarn().addKeyValue("node", self).log(issue.text()));
        logged.stream()
                .filter(condition -> !present.contains(condition))
                .forEach(condition -> LOG.atInfo()
                        .addKeyValue("node", self)
                        .log("health condition cleared: {}", condition.summary()));
        logged = present;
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

        /** Requests the switchover once there has been a target for the whole delay, and at most once in each interval. */
        void requestIfDue(ClusterState state, Optional<NodeId> target, Duration delay) {
            long now = System.nanoTime();
            if (target.isEmpty()) {
                possibleSince = now;
                return;
            }
            if (now - possibleSince < delay.toNanos() || now - earliest < 0) {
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

    /** Stops the monitor without waiting. A running probe ends at its own timeout. */
    @Override
    public void close() {
        boolean unused = task.execute(() -> server.ifPresent(ServerHealth::close));
        task.stopAfterCurrentRun();
        switchovers.stopAfterCurrentRun();
        raftDisk.close();
        walDisk.ifPresent(FlushProbe::close);
    }
}
