package io.quorate.agent.core.decision;

import static io.quorate.consensus.model.ClusterStates.FORK;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.TIMELINE;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.common.LegacyText;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.Timeline;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AcceptedLossTest {
    @ParameterizedTest
    @CsvSource({
        "2, the lease of node-a expired, false",
        "2, switchover from node-a to node-b, false",
        "2, failover to node-b by anna, true",
        "2, a reason of a later version, true",
        "1000000002, the lease of node-a expired, true"
    })
    void a_forced_promotion_affects_earlier_timelines_until_the_cluster_is_demoted(
            long number, String reason, boolean isForced) {
        Epoch epoch = new Epoch(number);
        Promotion promotion = new Promotion(epoch, 1, NODE_B, new Timeline(3), TIMELINE, FORK, reason, 0);
        ClusterState state = ClusterStates.healthy()
                .change()
                .lastEpoch(epoch)
                .history(List.of(promotion))
                .build();

        assertThat(AcceptedLoss.isForcedAfter(state, TIMELINE)).isEqualTo(isForced);
        assertThat(AcceptedLoss.isForcedAfter(state, promotion.timeline())).isFalse();
        assertThat(AcceptedLoss.isForcedAfter(
                        TestCluster.following(state, ClusterStates.position("0/3000000")), TIMELINE))
                .isFalse();
    }

    /** The lease of epoch 2 has ended before a promotion was reported. Timeline 3 was reserved for that promotion. */
    @ParameterizedTest
    @CsvSource({"true, 3, true", "true, 2, false", "false, 3, false"})
    void an_election_that_continues_an_unreported_forced_failover_counts_as_forced(
            boolean wasGrantForced, long parent, boolean isForced) {
        Timeline old = new Timeline(2);
        Promotion first =
                new Promotion(new Epoch(1), 1, NODE_A, old, new Timeline(1), FORK, LegacyText.BOOTSTRAP_REASON, 0);
        Promotion elected = new Promotion(
                new Epoch(3), 1, NODE_B, new Timeline(4), new Timeline(parent), FORK, "the lease of node-b expired", 0);
        ClusterState state = ClusterStates.quorum(ClusterStates.healthy())
                .change()
                .lastEpoch(elected.epoch())
                .history(List.of(first, elected))
                .acknowledgements(wasGrantForced ? Acknowledgements.NONE.abandoning(old) : Acknowledgements.NONE)
                .build();

        assertThat(AcceptedLoss.isForcedAfter(state, old)).isEqualTo(isForced);
        assertThat(AcceptedLoss.hasAllConfirmedCommits(state, elected)).isEqualTo(!isForced);
    }
}
