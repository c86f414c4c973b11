package io.quorate.chaos.check;

import io.quorate.chaos.check.NodeReport.Role;
import io.quorate.chaos.history.HistoryBuilder;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ConvergenceCheckerTest {
    private static final Optional<String> SAME = Optional.of("d41d8cd9");
    private static final NodeReport PRIMARY = new NodeReport("n1", Role.PRIMARY, 3, Optional.empty(), SAME);
    private static final NodeReport STANDBY = new NodeReport("n2", Role.STANDBY, 3, Optional.of("n1"), SAME);
    private static final NodeReport WITNESS = new NodeReport("n3", Role.WITNESS, 0, Optional.empty(), Optional.empty());

    private static CheckResultAssert check(NodeReport... reports) {
        return CheckResultAssert.by(
                new ConvergenceChecker(Set.of("n1", "n2", "n3"), List.of(reports)), new HistoryBuilder());
    }

    @Test
    void one_primary_with_streaming_standbys_on_the_same_timeline_and_content_is_valid() {
        check(PRIMARY, STANDBY, WITNESS).isValid();
        check(PRIMARY, STANDBY, new NodeReport("n3", Role.STANDBY, 3, Optional.of("n1"), SAME))
                .isValid();
    }

    @Test
    void two_primaries_and_no_primary_are_both_detected() {
        check(PRIMARY, STANDBY, new NodeReport("n3", Role.PRIMARY, 3, Optional.empty(), SAME))
                .isInvalid("several primaries");
        check(new NodeReport("n1", Role.STANDBY, 3, Optional.empty(), SAME), STANDBY, WITNESS)
                .isInvalid("no primary");
    }

    @Test
    void a_standby_that_does_not_stream_from_the_primary_is_detected() {
        check(PRIMARY, WITNESS, new NodeReport("n2", Role.STANDBY, 3, Optional.empty(), SAME))
                .isInvalid("n2 streams from no node, not n1");
        check(PRIMARY, WITNESS, new NodeReport("n2", Role.STANDBY, 3, Optional.of("n3"), SAME))
                .isInvalid("n2 streams from n3, not n1");
    }

    @Test
    void a_different_timeline_is_detected() {
        check(PRIMARY, WITNESS, new NodeReport("n2", Role.STANDBY, 2, Optional.of("n1"), SAME))
                .isInvalid("n2 is on timeline 2, n1 on 3");
    }

    @Test
    void different_content_is_detected() {
        check(PRIMARY, WITNESS, new NodeReport("n2", Role.STANDBY, 3, Optional.of("n1"), Optional.of("ffff")))
                .isInvalid("the content of n2 differs from that of n1");
    }

    @Test
    void uncompared_content_or_an_unresponsive_node_is_inconclusive() {
        check(PRIMARY, WITNESS, new NodeReport("n2", Role.STANDBY, 3, Optional.of("n1"), Optional.empty()))
                .isUnknown("content of n2 was not compared");
        check(PRIMARY, STANDBY, NodeReport.silent("n3")).isUnknown("n3 did not report its role");
        check(PRIMARY, STANDBY).isUnknown("n3 did not report its role");
        check(NodeReport.silent("n1"), STANDBY, WITNESS).isUnknown("n1 did not report its role");
    }
}
