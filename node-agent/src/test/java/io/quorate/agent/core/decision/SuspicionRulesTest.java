package io.quorate.agent.core.decision;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.bootstrapped;
import static io.quorate.consensus.model.ClusterStates.eager;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static io.quorate.consensus.model.ClusterStates.suspected;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.CoordinatorView;
import io.quorate.agent.core.observation.DetectorResult;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.command.ClusterCommand.GrantLease;
import io.quorate.consensus.command.DoubtLease;
import io.quorate.consensus.command.EagerFormat;
import io.quorate.consensus.command.UseEagerFailover;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Durability;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SuspicionRulesTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final DetectorResult SILENT =
            new DetectorResult(SECOND, Optional.of(SECOND), Duration.ZERO, Optional.empty(), false);

    @Test
    void a_new_cluster_with_eager_failover_grants_no_lease_before_the_setting_is_recorded() {
        ClusterState known =
                bootstrapped().change().formatVersion(EagerFormat.VERSION).build();

        assertThat(decide(bootstrapped(), DetectorResult.NONE, true).action()).isInstanceOf(ClusterAction.Wait.class);
        assertThat(decide(bootstrapped(), DetectorResult.NONE, true).ruleId()).isEqualTo("C12");
        assertThat(decide(known, DetectorResult.NONE, true).action())
                .isEqualTo(new ClusterAction.Propose(new UseEagerFailover()));
        assertThat(decide(known, DetectorResult.NONE, false).ruleId()).isNotEqualTo("C12");
        assertThat(decide(healthy(), DetectorResult.NONE, true).ruleId()).isEqualTo("C99");
    }

    @Test
    void the_holder_is_suspected_when_the_coordinator_and_enough_standbys_cannot_reach_it() {
        NodeStatus b = missing(NODE_B).build();
        NodeStatus c = missing(NODE_C).build();

        assertThat(decide(eager(), SILENT, false, b, c).action())
                .isEqualTo(new ClusterAction.Propose(new DoubtLease(EPOCH, 5)));
        assertThat(decide(eager(), DetectorResult.NONE, false, b, c).ruleId()).isEqualTo("C99");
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
    void without_the_setting_the_suspicion_is_only_reported() {
        ClusterDecision decision = decide(
                quorum(healthy()),
                SILENT,
                false,
                missing(NODE_B).build(),
                missing(NODE_C).build());

        assertThat(decision.action())
                .isEqualTo(new ClusterAction.Wait(
                        "would suspect a failure of node-a and start an election now, if eager_failover were enabled"));
    }

    @Test
    void the_most_advanced_standby_is_elected_on_current_promises_excluding_the_holders() {
        NodeStatus b = promised(NODE_B, "0/3000000", 5);
        ClusterAction action = decide(
                        suspected(),
                        SILENT,
                        false,
                        b,
                        promised(NODE_C, "0/3000100", 5),
                        promised(NODE_A, "0/3000200", 5))
                .action();

        GrantLease grant = (GrantLease) ((ClusterAction.Propose) action).command();
        assertThat(grant.holder()).isEqualTo(NODE_C);
        assertThat(ClusterStateMachine.apply(suspected(), grant).rejection()).isEmpty();
        assertThat(decide(suspected(), SILENT, false, b, promised(NODE_C, "0/3000100", 4))
                        .action())
                .isInstanceOf(ClusterAction.Wait.class);
    }

    @Test
    void in_strict_mode_the_holder_is_suspected_only_if_the_next_primary_would_have_enough_standbys() {
        NodeStatus b = missing(NODE_B).build();
        NodeStatus c = missing(NODE_C).build();

        assertThat(decide(strict(1), SILENT, false, b, c).ruleId()).isEqualTo("C13");
        assertThat(decide(strict(2), SILENT, false, b, c).ruleId()).isEqualTo("C99");
    }

    private static ClusterState strict(int acknowledgements) {
        ClusterSettings usual = ClusterSettings.DEFAULT;
        ClusterSettings strict = new ClusterSettings(
                usual.leaseDuration(),
                usual.leaseMargin(),
                usual.renewalInterval(),
                Durability.STRICT,
                acknowledgements,
                usual.maxLagOnFailoverBytes());
        return eager().change().settings(strict.withEagerFailover(true)).build();
    }

    @Test
    void a_standby_that_has_lost_the_primary_is_awaited_briefly_although_its_promise_is_not_needed() {
        ClusterState onePromiseSuffices = suspected()
                .change()
                .sync(Optional.of(ClusterStates.established(Map.of(NODE_B, incarnation(NODE_B)), 1)))
                .build();
        NodeStatus b = promised(NODE_B, "0/3000000", 5);
        NodeStatus c = missing(NODE_C).build();
        NodeStatus delayed = missing(NODE_C).replayDelay("1h").build();
        DetectorResult later = new DetectorResult(SECOND, Optional.of(SECOND), SECOND, Optional.empty(), false);

        assertThat(decide(onePromiseSuffices, SILENT, false, b, c).action()).isInstanceOf(ClusterAction.Wait.class);
        assertThat(decide(onePromiseSuffices, later, false, b, c).action()).isInstanceOf(ClusterAction.Propose.class);
        assertThat(decide(onePromiseSuffices, SILENT, false, b, delayed).action())
                .isInstanceOf(ClusterAction.Propose.class);
    }

    @Test
    void a_pending_manual_failover_waits_for_the_expiry_of_the_lease() {
        ClusterState failingOver = suspected()
                .change()
                .switchover(
                        ClusterStates.switchingOver(Switchover.Kind.FAILOVER).switchover())
                .lastSwitchoverId(1)
                .build();

        assertThat(decide(
                                failingOver,
                                SILENT,
                                false,
                                promised(NODE_B, "0/3000000", 5),
                                promised(NODE_C, "0/3000000", 5))
                        .action())
                .isInstanceOf(ClusterAction.Wait.class);
    }

    private static NodeStatus promised(NodeId node, String lsn, long renewals) {
        return missing(node)
                .misses(Epoch.NONE)
                .cut(new ElectionPromise(EPOCH, position(lsn), incarnation(node), Optional.of(renewals)))
                .build();
    }

    private static StatusBuilder missing(NodeId node) {
        return StatusBuilder.standby(node.name(), NODE_A.name())
                .system(ClusterStates.SYSTEM_IDENTIFIER)
                .directoryIncarnation(incarnation(node))
                .position(2, 0x3000000)
                .misses(EPOCH);
    }

    private static ClusterDecision decide(
            ClusterState state, DetectorResult hearing, boolean isAsked, NodeStatus... reported) {
        Map<NodeId, SeenStatus> statuses = new TreeMap<>();
        Stream.of(reported).forEach(status -> statuses.put(status.node(), new SeenStatus(status, Duration.ZERO)));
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
