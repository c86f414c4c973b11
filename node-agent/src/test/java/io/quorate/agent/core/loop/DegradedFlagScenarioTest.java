package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ReasonFields;
import io.quorate.consensus.model.ReasonFields.Flag;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DegradedFlagScenarioTest {
    @Test
    void the_history_marks_only_the_switchover_away_from_a_degraded_primary() {
        try (LoopCluster cluster = LoopCluster.healthy()) {
            cluster.propose(new ClusterCommand.UseFormat(ClusterCommand.DEGRADED_FORMAT));

            switchOver(cluster, cluster.a(), cluster.b(), Flag.DEGRADED);
            switchOver(cluster, cluster.b(), cluster.c(), Flag.REQUESTED);

            assertThat(cluster.state().history())
                    .map(promotion -> promotion.fields().flags())
                    .endsWith(Set.of(Flag.DEGRADED), Set.of(Flag.REQUESTED));
        }
    }

    private static void switchOver(LoopCluster cluster, LoopNode from, LoopNode to, Flag flag) {
        cluster.propose(new ClusterCommand.BeginSwitchover(
                cluster.state().lastSwitchoverId() + 1,
                Switchover.Kind.SWITCHOVER,
                Optional.of(from.id()),
                to.id(),
                "a test",
                false,
                Optional.of(ReasonFields.NONE.with(flag))));
        cluster.passUntil(
                Duration.ofSeconds(15),
                "the switchover has finished",
                () -> cluster.state().switchover().isEmpty() && from.server().streamsFrom(to.id()));
        assertThat(cluster.state()
                        .lastSwitchover()
                        .orElseThrow()
                        .switchover()
                        .fields()
                        .flags())
                .containsExactly(flag);
    }
}
