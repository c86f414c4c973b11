package io.quorate.deploy.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.ClusterStatus;
import io.quorate.deploy.harness.InProcessClusterctl;
import io.quorate.deploy.harness.Incident;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A coordinator that becomes the primary hands its role to a standby. Queries must not report a lost quorum then. */
@Tag("slow")
@Tag("monitoring")
@ExtendWith(SharedCluster.class)
class CoordinatorChangeIT {
    private static final int ROUNDS = 4;
    private static final int NO_QUORUM = 3;

    private final AtomicBoolean isOver = new AtomicBoolean();

    @Test
    void queries_are_confirmed_while_the_coordinator_changes(Incident incident) throws Exception {
        LocalCluster cluster = incident.cluster();
        awaitStandbyAsCoordinator(cluster);
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            Future<List<ProgramRun>> statuses = threads.submit(() -> repeat(cluster, "status"));
            Future<List<ProgramRun>> histories = threads.submit(() -> repeat(cluster, "history"));
            try {
                for (int round = 0; round < ROUNDS; round++) {
                    String coordinator = awaitStandbyAsCoordinator(cluster).coordinator();
                    cluster.succeed("clusterctl", "switchover", "--to", coordinator, "--yes");
                }
                awaitStandbyAsCoordinator(cluster);
            } finally {
                isOver.set(true);
            }

            for (List<ProgramRun> runs : List.of(statuses.get(), histories.get())) {
                assertThat(runs)
                        .hasSizeGreaterThan(ROUNDS)
                        .filteredOn(run -> run.exitCode() == NO_QUORUM)
                        .extracting(ProgramRun::output)
                        .isEmpty();
            }
        }
    }

    private static ClusterStatus awaitStandbyAsCoordinator(LocalCluster cluster) {
        return cluster.await(
                "a standby is the coordinator",
                Incident.STREAMS,
                now -> now.isHealthy(2) && !now.primary().orElseThrow().equals(now.coordinator()));
    }

    private List<ProgramRun> repeat(LocalCluster cluster, String query) {
        List<ProgramRun> runs = new ArrayList<>();
        String endpoint = "127.0.0.1:" + cluster.apiPort("n1");
        while (!isOver.get()) {
            runs.add(InProcessClusterctl.run(cluster.directory, endpoint, query));
        }
        return runs;
    }
}
