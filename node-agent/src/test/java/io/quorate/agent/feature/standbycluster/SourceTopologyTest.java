package io.quorate.agent.feature.standbycluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.standbycluster.SourceHost.Known;
import io.quorate.agent.core.decision.standbycluster.SourceHost.Link;
import io.quorate.agent.feature.standbycluster.SourceTopology.Answer;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.MemberKind;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SourceServer;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Names the hosts by their ports. Those from 1 to 3 are the members of this cluster. */
class SourceTopologyTest {
    private static final WalPosition END = new WalPosition(new Timeline(1), new Lsn(100));

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_demotion_counts_only_for_the_cluster_with_most_of_its_hosts(boolean isManaged) {
        assertThat(first(standby(7, isManaged, true, 1, 2, 4)).follows()).hasSize(2);
        Known shared = first(standby(7, isManaged, true, 1, 2, 3, 4, 5, 6));
        assertThat(shared.follows()).isEmpty();
        assertThat(shared.link()).isEqualTo(Link.SHARED);
    }

    @Test
    void a_cascade_leads_here_but_a_demotion_is_not_passed_on() {
        assertThat(first(standby(8, false, true, 7), standby(7, false, true, 1)).follows())
                .hasSize(1);
        assertThat(first(standby(8, true, true, 7), standby(7, false, true, 1)).follows())
                .isEmpty();
        assertThat(first(standby(8, false, true, 7), standby(7, false, true, 8)).follows())
                .isEmpty();
    }

    @Test
    void only_wal_from_an_unseen_server_makes_a_standby_live() {
        assertThat(first(standby(7, false, true, 9)).server().isLive()).isTrue();
        assertThat(List.of(
                        first(standby(7, false, false, 9)),
                        first(standby(7, false, true, 1)),
                        first(standby(8, false, true, 17), standby(7, false, false, 9)),
                        first(standby(8, false, true, 7), standby(7, false, false, 9))))
                .noneMatch(host -> host.server().isLive());
    }

    private static Known first(Answer... answers) {
        List<Member> members = Stream.of(1, 2, 3)
                .map(port -> new Member(
                        new NodeId("n" + port),
                        MemberKind.DATA,
                        address(10 + port),
                        address(20 + port),
                        address(port),
                        50,
                        1))
                .toList();
        return new SourceTopology(List.of(answers), members).trace(answers[0]);
    }

    private static Answer standby(int port, boolean isDemoted, boolean isReceiving, int... upstreams) {
        return new Answer(
                new Known(
                        new SourceServer(address(port), false, END, List.of()),
                        1,
                        15,
                        isDemoted,
                        Set.of(),
                        Optional.of(END).filter(end -> isDemoted)),
                Optional.of(IntStream.of(upstreams)
                        .mapToObj(SourceTopologyTest::address)
                        .toList()),
                isReceiving);
    }

    private static String address(int port) {
        return "127.0.0.1:" + port;
    }
}
