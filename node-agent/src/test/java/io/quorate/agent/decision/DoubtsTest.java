package io.quorate.agent.decision;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.doubted;
import static io.quorate.consensus.model.ClusterStates.eager;
import static io.quorate.consensus.model.ClusterStates.founded;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.observation.ClusterView;
import io.quorate.agent.observation.CoordinatorView;
import io.quorate.agent.observation.CutPosition;
import io.quorate.agent.observation.Hearing;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.peer.StatusBuilder;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.EagerFormat;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DoubtsTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Hearing SILENT =
            new Hearing(SECOND, Optional.of(SECOND), Duration.ZERO, Optional.empty(), false);

    @Test
    void a_founding_that_asks_for_it_grants_nothing_before_it_is_recorded() {
        ClusterState known =
                founded().change().formatVersion(EagerFormat.VERSION).build();

        assertThat(decide(founded(), Hearing.NONE, true).action()).isInstanceOf(ClusterAction.Wait.class);
        assertThat(decide(founded(), Hearing.NONE, true).ruleId()).isEqualTo("C12");
        assertThat(decide(known, Hearing.NONE, true).action())
                .isEqualTo(new ClusterAction.Propose(new UseEagerFailover()));
        assertThat(decide(known, Hearing.NONE, false).ruleId()).isNotEqualTo("C12");
        assertThat(decide(healthy(), Hearing.NONE, true).ruleId()).isEqualTo("C99");
    }

    @Test
    void a_lease_is_doubted_when_the_coordinator_and_enough_standbys_miss_its_holder() {
        NodeStatus b = missing(NODE_B).build();
        NodeStatus c = missing(NODE_C).build();

        assertThat(decide(eager(), SILENT, false, b, c).action())
                .isEqualTo(new ClusterAction.Propose(new DoubtLease(EPOCH, 5)));
        assertThat(decide(eager(), Hearing.NONE, false, b, c).ruleId()).isEqualTo("C99");
        assertThat(decide(
                                eager(),
                                SILENT,
                                false,
                                b,
                                missing(NODE_C).misses(Epoch.NONE).build())
                        .ruleId())
                .isEqualTo("C99");
    }

    @Test
    void without_the_setting_it_is_only_noted() {
        ClusterDecision decision = decide(
                quorum(healthy()),
                SILENT,
                false,
                missing(NODE_B).build(),
                missing(NODE_C).build());

        assertThat(decision.action())
                .isEqualTo(new ClusterAction.Wait("would doubt the lease of node-a now, if eager_failover were on"));
    }

    @Test
    void the_most_advanced_standby_is_granted_on_promises_of_this_doubt_and_the_holders_is_left_out() {
        NodeStatus b = promised(NODE_B, "0/3000000", 5);
        ClusterAction action = decide(
                        doubted(), SILENT, false, b, promised(NODE_C, "0/3000100", 5), promised(NODE_A, "0/3000200", 5))
                .action();

        GrantLease grant = (GrantLease) ((ClusterAction.Propose) action).command();
        assertThat(grant.holder()).isEqualTo(NODE_C);
        assertThat(ClusterStateMachine.apply(doubted(), grant).rejection()).isEmpty();
        assertThat(decide(doubted(), SILENT, false, b, promised(NODE_C, "0/3000100", 4))
                        .action())
                .isInstanceOf(ClusterAction.Wait.class);
    }

    private static NodeStatus promised(NodeId node, String lsn, long renewals) {
        return missing(node)
                .misses(Epoch.NONE)
                .cut(new CutPosition(EPOCH, position(lsn), incarnation(node), Optional.of(renewals)))
                .build();
    }

    private static StatusBuilder missing(NodeId node) {
        return StatusBuilder.standby(node.name(), NODE_A.name())
                .system(ClusterStates.SYSTEM_IDENTIFIER)
                .directoryLife(incarnation(node))
                .position(2, 0x3000000)
                .misses(EPOCH);
    }

    private static ClusterDecision decide(ClusterState state, Hearing hearing, boolean isAsked, NodeStatus... said) {
        Map<NodeId, SeenStatus> statuses = new TreeMap<>();
        Stream.of(said).forEach(status -> statuses.put(status.node(), new SeenStatus(status, Duration.ZERO)));
        return ClusterRules.decide(new CoordinatorView(
                NODE_B,
                new ClusterView(state, statuses, SeenStatus.FRESH),
                SECOND,
                SECOND,
                Duration.ZERO,
                Duration.ZERO,
                SECOND,
                hearing,
                isAsked));
    }
}
