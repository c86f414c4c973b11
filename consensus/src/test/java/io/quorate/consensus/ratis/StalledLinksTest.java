package io.quorate.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.ratis.StalledLinks.Knock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StalledLinksTest {
    private static final List<String> VOTERS = List.of("b", "c");
    private static final List<String> B = List.of("b");
    private static final List<String> NOBODY = List.of();

    private final List<String> knocked = new ArrayList<>();
    private final List<String> renewed = new ArrayList<>();
    private Knock answer = Knock.ACCEPTED;
    private final StalledLinks<String> links = new StalledLinks<>(
            voter -> {
                knocked.add(voter);
                return answer;
            },
            renewed::add);

    @Test
    void nobody_is_knocked_at_while_all_answer() {
        links.look(VOTERS, NOBODY, VOTERS);

        assertThat(knocked).isEmpty();
    }

    @Test
    void a_voter_that_is_slow_or_down_keeps_its_connections() {
        silent(Knock.ACCEPTED, Knock.REFUSED, Knock.ACCEPTED);

        assertThat(knocked).containsExactly("b", "b", "b");
        assertThat(renewed).isEmpty();
    }

    @Test
    void connections_are_made_anew_once_when_a_knock_gets_through_again() {
        silent(Knock.LOST, Knock.LOST, Knock.REFUSED);
        assertThat(renewed).isEmpty();

        silent(Knock.ACCEPTED, Knock.ACCEPTED);
        assertThat(renewed).containsExactly("b");
    }

    @Test
    void a_node_that_has_found_a_leader_meanwhile_renews_them_too() {
        silent(Knock.LOST);

        answer = Knock.ACCEPTED;
        links.look(VOTERS, NOBODY, NOBODY);

        assertThat(renewed).containsExactly("b");
    }

    @Test
    void a_follower_that_has_found_a_leader_at_once_renews_those_to_voters_who_were_out_of_reach_then() {
        links.inTerm(3);
        links.look(VOTERS, NOBODY, NOBODY);
        assertThat(knocked).isEmpty();

        answer = Knock.LOST;
        links.inTerm(4);
        links.look(VOTERS, NOBODY, NOBODY);
        answer = Knock.ACCEPTED;
        for (int look = 0; look < 3; look++) {
            links.inTerm(4);
            links.look(VOTERS, NOBODY, NOBODY);
        }

        assertThat(knocked).containsExactlyInAnyOrder("b", "c", "b", "c");
        assertThat(renewed).containsExactlyInAnyOrder("b", "c");
    }

    @Test
    void a_voter_that_is_heard_again_or_has_left_is_forgotten() {
        silent(Knock.LOST);
        links.look(VOTERS, NOBODY, B);
        silent(Knock.ACCEPTED, Knock.LOST);
        links.look(List.of("c"), NOBODY, NOBODY);

        assertThat(knocked).hasSize(3);
        assertThat(renewed).isEmpty();
    }

    private void silent(Knock... answers) {
        for (Knock next : answers) {
            answer = next;
            links.look(VOTERS, B, NOBODY);
        }
    }
}
