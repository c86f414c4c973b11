package io.quorate.agent.api.grpc;

import static io.quorate.agent.core.decision.operator.TestCluster.A;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.decision.operator.SwitchoverLosses;
import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.proto.v1.SwitchoverProgress;
import io.quorate.proto.v1.SwitchoverRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the refusals of a coordinator that is a standby, and so has to ask the primary. */
final class SwitchoverLossesTest {
    private static final SwitchoverLosses EMPTY_TABLES = new SwitchoverLosses(true, Optional.empty(), List.of());

    private final ApiFixture primary = new ApiFixture(A, StreamTiming.DEFAULT);
    private final ApiFixture coordinator = new ApiFixture(C, StreamTiming.DEFAULT);

    @BeforeEach
    void connect() {
        primary.setCluster(TestCluster.healthy());
        coordinator.setCluster(TestCluster.healthy());
        coordinator.log.leading(C);
        coordinator.peers.put(A, primary.channel());
    }

    @AfterEach
    void close() {
        coordinator.close();
        primary.close();
    }

    @Test
    void each_loss_needs_its_own_option() {
        primary.losses = new SwitchoverLosses(true, Optional.of("app.public.cache has rows"), List.of("changes"));

        assertThatThrownBy(() -> run(dryRun().setDryRun(false)))
                .hasMessageContainingAll(
                        "app.public.cache", "--accept-unlogged-loss", "slot protect changes", "--accept-slot-loss");
        assertThat(coordinator.log.proposed()).isEmpty();
        assertThatThrownBy(() -> run(dryRun().setAcceptSlotLoss(true)))
                .hasMessageContaining("--accept-unlogged-loss")
                .hasMessageNotContaining("--accept-slot-loss");
        assertThatThrownBy(() -> run(dryRun().setAcceptUnloggedLoss(true)))
                .hasMessageContaining("--accept-slot-loss")
                .hasMessageNotContaining("--accept-unlogged-loss");
        assertThat(run(dryRun().setAcceptUnloggedLoss(true).setAcceptSlotLoss(true)))
                .isTrue();
    }

    @Test
    void empty_unlogged_tables_need_no_option() {
        primary.losses = EMPTY_TABLES;
        coordinator.losses = EMPTY_TABLES;

        assertThat(run(dryRun())).isTrue();
    }

    @Test
    void a_primary_that_does_not_answer_needs_the_option_only_if_a_standby_has_unlogged_tables() {
        coordinator.peers.clear();
        assertThat(run(dryRun())).isTrue();

        coordinator.losses = EMPTY_TABLES;
        assertThatThrownBy(() -> run(dryRun()))
                .hasMessageContainingAll("the agent of node-a did not answer", "--accept-unlogged-loss");
        assertThat(run(dryRun().setAcceptUnloggedLoss(true))).isTrue();
    }

    private static SwitchoverRequest.Builder dryRun() {
        return SwitchoverRequest.newBuilder().setRequestedBy("anna").setDryRun(true);
    }

    private boolean run(SwitchoverRequest.Builder request) {
        List<SwitchoverProgress> reports = new ArrayList<>();
        coordinator.call().switchover(request.build()).forEachRemaining(reports::add);
        return reports.getLast().getSucceeded();
    }
}
