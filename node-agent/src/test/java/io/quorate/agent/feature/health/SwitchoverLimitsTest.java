package io.quorate.agent.feature.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SwitchoverLimitsTest {
    private static final ReasonFields DEGRADED = ReasonFields.NONE.with(ReasonFields.Flag.DEGRADED);

    @TempDir
    Path data;

    private SwitchoverLimits limits;
    private boolean hasSlots;

    @BeforeEach
    void createDataDirectory() throws IOException {
        Files.createDirectories(data.resolve("base/5"));
        Files.createDirectories(data.resolve("pg_tblspc/16384/PG_15_1/5"));
        limits = new SwitchoverLimits(TestCluster.A, data, () -> hasSlots, 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"base/5/17000_init", "pg_tblspc/16384/PG_15_1/5/17000_init"})
    void an_unlogged_table_prevents_the_switchover(String file) throws IOException {
        assertThat(obstacleAt(1, TestCluster.healthy().view())).isEmpty();
        Files.createFile(data.resolve(file));
        assertThat(obstacleAt(2, TestCluster.healthy().view())).contains("empty the unlogged");
    }

    @Test
    void the_next_primary_waits_for_an_hour() {
        TestCluster cluster = TestCluster.healthy();
        Promotion moved = new Promotion(
                TestCluster.EPOCH,
                1,
                TestCluster.A,
                new Timeline(2),
                new Timeline(1),
                new Lsn(1),
                "switchover",
                0,
                0,
                false,
                DEGRADED);
        ClusterView view = new ClusterView(
                cluster.state().change().history(List.of(moved)).build(), cluster.statuses(), SeenStatus.FRESH);
        assertThat(obstacleAt(100, view)).contains("an hour");
        assertThat(obstacleAt(3699, view)).contains("an hour");
        assertThat(obstacleAt(3700, view)).isEmpty();
    }

    @Test
    void slots_that_have_not_been_examined_prevent_the_failover() {
        hasSlots = true;
        assertThat(limits.failoverObstacle(TestCluster.healthy().view(), 1, 0))
                .contains("it is unknown whether there are logical slots");
    }

    private String obstacleAt(long seconds, ClusterView view) {
        limits.observe(view, TimeUnit.SECONDS.toNanos(seconds));
        Optional<String> obstacle = limits.switchoverObstacle(view.state(), TimeUnit.SECONDS.toNanos(seconds), 0);
        assertThat(limits.failoverObstacle(view, TimeUnit.SECONDS.toNanos(seconds), 0))
                .isEqualTo(obstacle);
        return obstacle.orElse("");
    }
}
