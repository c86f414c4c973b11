package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.SlotReport;
import io.quorate.agent.core.observation.SlotReport.Slot;
import io.quorate.agent.core.observation.SlotReport.Status;
import io.quorate.common.LegacyText;
import io.quorate.consensus.command.ClusterCommand.BeginSwitchover;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Switchover;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a switchover to a standby whose copy of a protected slot is not usable. */
class SlotHandOverScenarioTest {
    private static final Duration SOON = Duration.ofSeconds(4);
    private static final Duration WHOLE_WAIT = Duration.ofSeconds(30);

    private final LoopCluster cluster = LoopCluster.healthy();

    @BeforeEach
    void reportSlots() {
        cluster.a().server().report(report(Status.PROTECTED));
        cluster.b().server().report(report(Status.NOT_READY));
        cluster.pass(Duration.ofSeconds(1));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void clients_keep_writing_until_the_copy_is_usable() {
        begin("alice");
        cluster.pass(Duration.ofSeconds(10));

        assertThat(cluster.isServedIn(1)).isTrue();
        assertThat(cluster.a().status().operation().orElseThrow().text())
                .contains("node-b has no usable copy of slot changes: a reason");

        cluster.b().server().report(report(Status.PROTECTED));

        cluster.passUntil(SOON, "node-b serves in epoch 2", () -> cluster.isServedIn(2));
    }

    @Test
    void the_switchover_is_refused_after_the_wait() {
        begin("alice");

        cluster.passUntil(
                WHOLE_WAIT,
                "the switchover is cancelled",
                () -> cluster.state().switchover().isEmpty());

        assertThat(cluster.state().lastSwitchover().orElseThrow().detail())
                .contains("slot changes", "--accept-slot-loss");
        assertThat(cluster.a().server().terminations()).isEmpty();
    }

    @Test
    void an_accepted_loss_still_waits_and_then_switches_over() {
        begin("alice" + LegacyText.ACCEPTS_SLOT_LOSS);
        cluster.pass(Duration.ofSeconds(10));
        assertThat(cluster.isServedIn(1)).isTrue();

        cluster.passUntil(WHOLE_WAIT, "node-b serves in epoch 2", () -> cluster.isServedIn(2));
    }

    private static SlotReport report(Status status) {
        return new SlotReport(new Epoch(1), List.of(new Slot("changes", "app", "pgoutput", status, "a reason")));
    }

    private void begin(String requester) {
        BeginSwitchover request = new BeginSwitchover(
                1,
                Switchover.Kind.SWITCHOVER,
                Optional.of(cluster.a().id()),
                cluster.b().id(),
                requester);
        assertThat(cluster.propose(request).isApplied()).isTrue();
    }
}
