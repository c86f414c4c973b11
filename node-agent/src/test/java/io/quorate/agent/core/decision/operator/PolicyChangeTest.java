package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.config.PolicyAssignments;
import io.quorate.agent.core.fencing.GuardStopTime;
import io.quorate.agent.core.fencing.LeaseMargin;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.LeaseReport;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.common.status.PolicyValues;
import io.quorate.consensus.codec.ModelCodec;
import io.quorate.consensus.model.ClusterSettings;
import io.quorate.consensus.model.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PolicyChangeTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "durability=quorum|durability=async|including writes from before",
                "durability=strict|durability=quorum|only on the primary",
                "acknowledgements=2|acknowledgements=1|1 instead of 2",
                "durability=async max_lag_on_failover=1MB|durability=async max_lag_on_failover=1GB|up to 1GB",
                "eager_failover=false|eager_failover=true|stale reads",
                "lease.duration=7s lease.margin=2s|lease.duration=6s lease.margin=1s|less time to stop",
                "lease.duration=10s|lease.duration=6s|4s late, instead of 8s"
            })
    void only_the_weakening_direction_needs_a_confirmation(String strong, String weak, String warning) {
        assertThat(change(healthy(), strong, weak).warnings())
                .singleElement()
                .asString()
                .contains(warning);
        assertThat(change(healthy(), weak, strong).warnings()).isEmpty();
        assertThat(change(healthy(), weak, strong).refusals()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ttl=30|unknown policy setting \"ttl\": expected one of acknowledgements,",
                "durability=sync|invalid value \"sync\" for durability: expected quorum, strict or async",
                "lease.duration=10|invalid value \"10\" for lease.duration: expected a duration",
                "lease.renewal_interval=5s|for lease.duration: expected at least 16000 ms",
                "max_lag_on_failover=999999999TB|for max_lag_on_failover: expected a size",
                "durability=async eager_failover=true|set eager_failover=false"
            })
    void an_invalid_assignment_is_reported_with_what_is_expected(String assignments, String message) {
        assertThatThrownBy(() -> policy(assignments)).hasMessageContaining(message);
    }

    @Test
    void a_longer_lease_needs_a_confirmation_with_eager_failover() {
        assertThat(change(healthy(), "eager_failover=true", "eager_failover=true lease.duration=2min")
                        .warnings())
                .singleElement()
                .asString()
                .contains("stale reads for up to 2min");
    }

    @Test
    void a_change_of_another_setting_keeps_degraded_switchover() {
        assertThat(PolicyAssignments.apply(policy("degraded_switchover=true"), Map.of("durability", "strict"))
                        .degradedSwitchover())
                .isTrue();
    }

    @Test
    void a_displayed_policy_can_be_set_again() {
        String all =
                "durability=strict acknowledgements=2 max_lag_on_failover=0kB eager_failover=true lease.duration=2min lease.margin=1500ms lease.renewal_interval=3s degraded_switchover=true";

        assertThat(PolicyValues.assignments(ModelCodec.toProto(policy(all)))).isEqualTo(all);
    }

    @Test
    void a_change_must_not_block_commits_but_is_possible_while_they_are_blocked() {
        TestCluster alone = healthy().silent(B).silent(C);
        PolicyChange strict = change(alone, "durability=quorum", "durability=strict");

        assertThat(strict.refusals()).singleElement().asString().contains("--few-standbys");
        assertThat(new PolicyChange(strict.view(), strict.next(), true).refusals())
                .isEmpty();
        assertThat(new PolicyChange(strict.view(), policy("durability=strict acknowledgements=3"), true).refusals())
                .singleElement()
                .asString()
                .contains("only 2 member(s)");
        assertThat(change(alone, "durability=strict", "durability=strict lease.duration=9s")
                        .refusals())
                .isEmpty();
    }

    @Test
    void a_lease_that_is_too_short_for_the_guard_of_a_standby_is_refused() {
        LeaseReport slow = new LeaseMargin(() ->
                        new GuardStopTime(Duration.ofMillis(500), List.of(Duration.ofSeconds(2)), Optional.empty()))
                .report(policy("lease.duration=20s"));
        TestCluster cluster =
                healthy().reports(StatusBuilder.standby(B.name(), "node-a").leaseReport(slow));

        assertThat(change(cluster, "lease.duration=20s", "lease.duration=8s").refusals())
                .singleElement()
                .asString()
                .contains("node-b needs a lease.duration of at least 8016ms");
        assertThat(change(cluster, "lease.duration=20s", "lease.duration=9s").refusals())
                .isEmpty();
    }

    private static PolicyChange change(TestCluster cluster, String from, String to) {
        ClusterState state = cluster.state().change().settings(policy(from)).build();
        return new PolicyChange(
                new ClusterView(state, cluster.statuses(), TestCluster.REACHABLE_WITHIN), policy(to), false);
    }

    private static ClusterSettings policy(String assignments) {
        return PolicyAssignments.apply(
                ClusterSettings.DEFAULT,
                Stream.of(assignments.split(" ", -1))
                        .map(each -> each.split("=", 2))
                        .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1])));
    }
}
