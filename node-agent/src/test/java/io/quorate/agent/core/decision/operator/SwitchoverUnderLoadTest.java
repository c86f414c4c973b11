package io.quorate.agent.core.decision.operator;

import static io.quorate.agent.core.decision.operator.SwitchoverPreflightTest.assertRefused;
import static io.quorate.agent.core.decision.operator.TestCluster.B;
import static io.quorate.agent.core.decision.operator.TestCluster.C;
import static io.quorate.agent.core.decision.operator.TestCluster.healthy;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.CatchUpTime;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.network.peer.StatusBoard;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.MemberKind;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Judges node-b from a series of status reports. Positions are in megabytes, and node-c is never behind. */
final class SwitchoverUnderLoadTest {
    private long nanos;
    private long sequence;
    private long written = 1000;
    private long received = 1000;
    private long replayed = 1000;
    private final StatusBoard board = new StatusBoard(() -> nanos);

    @Test
    void a_target_that_is_100_megabytes_but_only_two_seconds_behind_takes_over() {
        run(2, 50, 20, 0);
        run(4, 50, 50, 50);

        assertThat(automaticChoice().to()).isEqualTo(B);
        assertThat(CatchUpTime.obstacle(view(), B)).isEmpty();
    }

    @Test
    void a_target_that_receives_too_slowly_is_refused_with_the_estimate() {
        run(5, 20, 10, 10);

        assertRefused(toB(), "node-b has 50 MB to receive, which would block writes for about 5.0 s");
    }

    @Test
    void earlier_speed_does_not_count_for_a_target_that_has_stalled() {
        run(60, 50, 50, 50);
        run(4, 10, 0, 0);

        assertRefused(toB(), "node-b has 40 MB to receive and is making no progress");
    }

    @Test
    void slow_replay_is_announced_and_makes_the_automatic_choice_ignore_the_priority() {
        run(5, 50, 50, 10);

        assertThat(((Preflight.Ready) toB()).findings())
                .anyMatch(text ->
                        text.contains("would wait, because node-b has 200 MB to replay") && text.contains("20.0 s"));
        assertThat(automaticChoice().to()).isEqualTo(C);
    }

    @Test
    void wal_that_has_not_been_received_must_be_replayed_too() {
        run(4, 50, 24, 0);
        run(4, 50, 50, 50);

        assertThat(CatchUpTime.obstacle(view(), B).orElseThrow()).contains("200 MB to replay", "4.0 s");
    }

    @Test
    void the_age_of_the_report_of_the_target_is_not_counted_as_lag() {
        run(2, 50, 0, 0);
        run(4, 50, 50, 50);
        nanos += Duration.ofSeconds(2).toNanos();
        report(StatusBuilder.primary("node-a"), written + 100);

        assertThat(CatchUpTime.obstacle(view(), B)).isEmpty();
    }

    @Test
    void the_rate_is_unknown_after_a_gap_in_the_reports() {
        run(2, 50, 30, 30);
        nanos += Duration.ofMinutes(1).toNanos();
        reportAll();

        assertRefused(toB(), "its rate has not been measured yet");
    }

    @Test
    void the_rate_is_unknown_after_replay_has_restarted_at_an_earlier_position() {
        run(4, 50, 50, 50);
        replayed -= 40;
        reportAll();

        assertThat(CatchUpTime.obstacle(view(), B).orElseThrow()).contains("its rate has not been measured yet");
    }

    /** Reports twice a second, while the positions advance at the given megabytes per second. */
    private void run(int seconds, int writing, int receiving, int replaying) {
        for (int i = 0; i < 2 * seconds; i++) {
            nanos += Duration.ofMillis(500).toNanos();
            written += writing / 2;
            received += receiving / 2;
            replayed += replaying / 2;
            reportAll();
        }
    }

    private void reportAll() {
        report(StatusBuilder.primary("node-a"), written);
        report(StatusBuilder.standby("node-b", "node-a").replayed(replayed << 20), received);
        report(StatusBuilder.standby("node-c", "node-a"), written);
    }

    private void report(StatusBuilder status, long megabytes) {
        board.put(status.position(5, megabytes << 20).sequence(++sequence).build());
    }

    private ClusterView view() {
        return new ClusterView(
                healthy().member("node-b", MemberKind.DATA, 90).view().state(), board.all(), SeenStatus.FRESH);
    }

    private Preflight toB() {
        return SwitchoverPreflight.check(view(), Optional.of(B));
    }

    private Preflight.Ready automaticChoice() {
        return (Preflight.Ready) SwitchoverPreflight.check(view(), Optional.empty());
    }
}
