package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.ratis.StalledLinks.ProbeResult;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StalledLinksTest {
    private static final List<String> VOTERS = List.of("b", "c");
    private static final List<String> B = List.of("b");
    private static final List<String> NONE = List.of();

    private final List<String> probed = new ArrayList<>();
    private final List<String> reconnected = new ArrayList<>();
    private ProbeResult answer = ProbeResult.ACCEPTED;
    private final StalledLinks<String> links = new StalledLinks<>(
            voter -> {
                probed.add(voter);
                return answer;
            },
            reconnected::add);

    @Test
    void probes_no_voter_while_all_respond() {
        links.check(VOTERS, NONE, VOTERS);

        assertThat(probed).isEmpty();
    }

    @Test
    void reconnects_to_a_voter_that_was_down_instead_of_waiting_for_the_backoff_of_grpc() {
        silent(ProbeResult.REFUSED, ProbeResult.REFUSED);
        assertThat(reconnected).isEmpty();

        answer = ProbeResult.ACCEPTED;
        links.check(VOTERS, NONE, NONE);
        links.check(VOTERS, NONE, NONE);

        assertThat(reconnected).containsExactly("b");
    }

    @Test
    void a_leader_leaves_the_reconnection_to_a_restarted_voter_to_ratis() {
        silent(ProbeResult.REFUSED);
        links.forgetRefusals();
        silent(ProbeResult.ACCEPTED);

        assertThat(reconnected).isEmpty();
    }

    @Test
    void a_voter_that_is_slow_keeps_its_connections() {
        silent(ProbeResult.ACCEPTED, ProbeResult.ACCEPTED, ProbeResult.ACCEPTED);

        assertThat(probed).containsExactly("b", "b", "b");
        assertThat(reconnected).isEmpty();
    }

    @Test
    void reconnects_once_when_a_probe_succeeds_again() {
        silent(ProbeResult.LOST, ProbeResult.LOST, ProbeResult.REFUSED);
        assertThat(reconnected).isEmpty();

        silent(ProbeResult.ACCEPTED, ProbeResult.ACCEPTED);
        assertThat(reconnected).containsExactly("b");
    }

    @Test
    void reconnects_even_if_a_leader_was_found_meanwhile() {
        silent(ProbeResult.LOST);

        answer = ProbeResult.ACCEPTED;
        links.check(VOTERS, NONE, NONE);

        assertThat(reconnected).containsExactly("b");
    }

    @Test
    void a_follower_reconnects_to_voters_that_were_unreachable_during_an_election() {
        links.updateTerm(3);
        links.check(VOTERS, NONE, NONE);
        assertThat(probed).isEmpty();

        answer = ProbeResult.LOST;
        links.updateTerm(4);
        links.check(VOTERS, NONE, NONE);
        answer = ProbeResult.ACCEPTED;
        for (int check = 0; check < 3; check++) {
            links.updateTerm(4);
            links.check(VOTERS, NONE, NONE);
        }

        assertThat(probed).containsExactlyInAnyOrder("b", "c", "b", "c");
        assertThat(reconnected).containsExactlyInAnyOrder("b", "c");
    }

    @Test
    void stops_probing_a_voter_that_responds_again_or_was_removed() {
        silent(ProbeResult.LOST);
        links.check(VOTERS, NONE, B);
        silent(ProbeResult.ACCEPTED, ProbeResult.LOST);
        links.check(List.of("c"), NONE, NONE);

        assertThat(probed).hasSize(3);
        assertThat(reconnected).isEmpty();
    }

    private void silent(ProbeResult... answers) {
        for (ProbeResult next : answers) {
            answer = next;
            links.check(VOTERS, B, NONE);
        }
    }
}
