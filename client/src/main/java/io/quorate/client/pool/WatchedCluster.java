package io.quorate.client.pool;

import io.quorate.client.AccessFile;
import io.quorate.client.Endpoint;
import io.quorate.client.PrimaryWatch;
import io.quorate.common.PoolState;
import io.quorate.common.status.PoolConditions;
import io.quorate.proto.v1.PoolReport;
import io.quorate.proto.v1.PrimaryNews;
import io.quorate.proto.v1.WritableNode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The connection of a controller to one cluster. Each cluster has its own epochs, agents and certificate. Not thread-safe. */
final class WatchedCluster implements AutoCloseable {
    final String name;
    final PrimaryWatch agents;
    final LatestPrimary latest = new LatestPrimary(System::nanoTime);
    private final KnownAgents known;
    private final CertificateRenewal renewal;
    private final PoolMonitor unusedPrimary;
    private final Consumer<String> log;
    private boolean hasWarned;

    WatchedCluster(
            String name, PrimaryWatch agents, KnownAgents known, Optional<AccessFile> access, Consumer<String> log) {
        this.name = name;
        this.agents = agents;
        this.known = known;
        this.renewal = new CertificateRenewal(known, log);
        this.unusedPrimary = new PoolMonitor(
                target -> CompletableFuture.completedFuture(new PoolProbe.Result(PoolState.NOT_FOLLOWING)),
                System::nanoTime,
                message -> {});
        this.log = log;
        agents.updateEndpoints(known.all());
        access.filter(AccessFile::isRenewable).map(AccessFile::path).ifPresent(renewal::start);
    }

    void receive(Duration timeout) throws InterruptedException {
        for (PrimaryNews news : agents.next(timeout)) {
            known.update(news);
            latest.update(news);
        }
    }

    /**
     * Reports to the agents. A cluster that the pool does not use need not wait for a pause, and shows a fault if it has a primary.
     *
     * @param state the state of the pool if it uses this cluster
     */
    void report(PoolReport self, Optional<PoolReport> state) {
        Optional<WritableNode> primary = latest.confirmed().filter(node -> state.isEmpty());
        PoolState condition = unusedPrimary.step(primary.map(
                node -> new PoolProbe.Target(Endpoint.parse(node.getPostgresAddress()), node.getEpoch(), false)));
        if (condition.isFault() && !hasWarned) {
            log.accept("cluster " + name
                    + " has a primary that the pool does not use: if it has taken over, run 'clusterctl pgbouncer use "
                    + name + "'");
        }
        hasWarned = condition.isFault();
        PoolReport.Builder report = self.toBuilder();
        state.ifPresent(report::mergeFrom);
        primary.ifPresent(node -> report.setAnswersSwitchover(node.getPauseForSwitchover())
                .setEpoch(node.getEpoch())
                .setCondition(PoolConditions.toProto(condition)));
        agents.report(report.build());
    }

    @Override
    public void close() {
        renewal.close();
        agents.close();
    }
}
