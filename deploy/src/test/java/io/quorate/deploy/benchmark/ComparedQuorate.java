package io.quorate.deploy.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.GuardProcesses;
import io.quorate.deploy.harness.IdleCost;
import io.quorate.deploy.harness.NetworkedCluster;
import io.quorate.deploy.harness.NodeNetwork;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.Routes;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;

/** Quorate's side of the comparison with Patroni. */
final class ComparedQuorate implements ComparedCluster {
    private final NetworkedCluster cluster;

    ComparedQuorate(NetworkedCluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public Map<String, String> startRoutes(Routes routes) throws IOException {
        return Map.of(PGBOUNCER, routes.pgBouncer(cluster), HAPROXY, routes.haproxy(cluster));
    }

    @Override
    public NodeNetwork network() {
        return cluster.network;
    }

    @Override
    public String password() {
        return cluster.password;
    }

    @Override
    public String sql(String node, String statement) {
        return cluster.sql(node, statement);
    }

    @Override
    public String awaitHealthy() {
        return cluster.awaitHealthy().primary().orElseThrow();
    }

    @Override
    public void runStatusCommand() {
        cluster.shell("n1", "clusterctl status");
    }

    @Override
    public void switchover() {
        cluster.shell("n1", "clusterctl switchover --yes");
    }

    @Override
    public void killPostmaster(String node) {
        cluster.killPostmaster(node);
    }

    @Override
    public void crashHost(String node) {
        cluster.stop(node);
    }

    @Override
    public void startHost(String node) {
        cluster.start(node);
    }

    void restartAgent(String node) throws IOException {
        cluster.restartAgent(node);
    }

    @Override
    public IdleCost idleCost(String node) {
        return new IdleCost(
                cluster.agent(node),
                new GuardProcesses(cluster.node(node).resolve("lease")).pids(),
                new NodeProcesses(cluster.data(node)));
    }

    @Override
    public double whileSuspended(DoubleSupplier measurement) {
        cluster.ask("pause");
        cluster.ask("wait", "--for", "paused");
        List<Long> pids =
                NODES.stream().flatMap(node -> idleCost(node).pids().stream()).toList();
        pids.forEach(pid -> assertThat(NodeProcesses.signal("STOP", pid)).isTrue());
        try {
            return measurement.getAsDouble();
        } finally {
            // The guards continue first, because a running agent would replace a stopped guard.
            for (int i = pids.size() - 1; i >= 0; i--) {
                NodeProcesses.signal("CONT", pids.get(i));
            }
            awaitHealthy();
            cluster.ask("resume");
        }
    }

    @Override
    public String describe() {
        return cluster.describe();
    }

    void setEagerFailover(boolean isEnabled) {
        cluster.ask("policy", "set", "eager_failover=" + isEnabled, "--yes");
    }

    /** Returns when the agent opened the primary to clients, as a value of {@link System#nanoTime}. */
    long admissionNanos() throws IOException {
        Instant written = Files.getLastModifiedTime(
                        cluster.node(awaitHealthy()).resolve("state/postgres/admission.conf"))
                .toInstant();
        return System.nanoTime() - Duration.between(written, Instant.now()).toNanos();
    }
}
