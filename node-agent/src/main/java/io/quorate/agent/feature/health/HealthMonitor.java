package io.quorate.agent.feature.health;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.core.observation.Latencies;
import io.quorate.agent.core.observation.Workload;
import io.quorate.agent.os.Scheduler;
import io.quorate.agent.os.Task;
import io.quorate.agent.os.TaskRunner;
import io.quorate.agent.postgres.monitor.ServerHealth;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Polls the {@link ServerHealth}, times the disks, and logs each condition when it begins and ends. */
public final class HealthMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HealthMonitor.class);

    private final NodeId self;
    private final Supplier<ClusterView> views;
    private final TaskRunner task = new TaskRunner(Task.HEALTH, this::tick);

    private final Optional<ServerHealth> server;
    private Set<HealthCondition> logged = Set.of();
    private final FlushProbe raftDisk;
    private final Optional<FlushProbe> walDisk;

    /**
     * Creates the monitor without starting it.
     *
     * @param server the health checks of the local server; empty on a witness
     */
    public HealthMonitor(NodeId self, Path raftDirectory, Optional<ServerHealth> server, Supplier<ClusterView> views) {
        this.self = self;
        this.server = server;
        this.views = views;
        this.raftDisk = new FlushProbe(raftDirectory, () -> true);
        this.walDisk = server.map(health -> new FlushProbe(health.files().wal(), health::isRunning));
    }

    /** Returns the times of this node's flushes. May be called from any thread, and never blocks. */
    public Latencies latencies(Optional<String> obstacle, Workload workload) {
        return new Latencies(walDisk.flatMap(FlushProbe::latency), raftDisk.latency(), Map.of(), obstacle, workload);
    }

    /** Returns a probe for the work of the server's disks and network, or empty on a witness. */
    Optional<WorkloadProbe> workloadProbe() {
        return server.flatMap(health ->
                walDisk.map(flushes -> new WorkloadProbe(health.files().data(), flushes)));
    }

    public void start(Scheduler scheduler) {
        raftDisk.start();
        walDisk.ifPresent(FlushProbe::start);
        scheduler.start(task);
        server.map(ServerHealth::fitnessTask).ifPresent(scheduler::start);
    }

    private boolean tick() {
        ClusterState state = views.get().state();
        server.ifPresent(health -> health.poll(state.isBootstrapped() && !state.isInMaintenance(self)));
        ClusterView view = views.get();
        server.ifPresent(health -> health.checkDamage(view.statuses().keySet().stream()
                .flatMap(node ->
                        view.fresh(node).flatMap(status -> status.remarks().health()).stream())
                .flatMap(report -> report.missingData().stream())
                .toList()));
        server.ifPresent(health -> health.compareFitness(view.statuses().keySet().stream()
                .filter(node -> !node.equals(self))
                .flatMap(node ->
                        view.fresh(node).flatMap(status -> status.remarks().health()).stream())
                .flatMap(report -> report.fitness().defects().stream())
                .toList()));
        view.fresh(self).flatMap(status -> status.remarks().health()).ifPresent(report -> logChanges(report.issues()));
        return server.map(ServerHealth::isIdle).orElse(true);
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

    /** Stops the monitor without waiting. A running probe ends at its own timeout. */
    @Override
    public void close() {
        boolean _ = task.execute(() -> server.ifPresent(ServerHealth::close));
        task.stopAfterCurrentRun();
        raftDisk.close();
        walDisk.ifPresent(FlushProbe::close);
    }
}
