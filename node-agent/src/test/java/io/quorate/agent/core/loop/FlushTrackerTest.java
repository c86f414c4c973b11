package io.quorate.agent.core.loop;

import static io.quorate.consensus.model.ClusterStates.position;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.WalPosition;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FlushTrackerTest {
    @ParameterizedTest
    @CsvSource({"2, 0/2800000", "2, 0/3002000", "1, 0/1800000"})
    void an_unreported_timeline_moves_the_record_to_the_exact_fork(long timeline, String observed) {
        FlushTracker tracker = new FlushTracker();
        Optional<FlushedWal> known = FlushedWal.advance(Optional.empty(), at(position(timeline, observed)));
        ServerObservation promoted = at(position(4, "0/3000200"));
        WalPosition fork = position(2, "0/3000000");
        List<WalPosition> forks = List.of(position(1, "0/2000000"), fork, position(3, "0/3000100"));

        assertThat(tracker.next(ClusterStates.healthy(), promoted, known, unreadable -> List.of()))
                .isEmpty();
        Optional<FlushedWal> next = tracker.next(ClusterStates.healthy(), promoted, known, any -> forks);
        assertThat(next.map(FlushedWal::position)).contains(fork);
        assertThat(tracker.next(ClusterStates.healthy(), promoted, next, any -> forks))
                .isEmpty();
    }

    private static ServerObservation at(WalPosition position) {
        return Observations.server(ServerProcess.IN_RECOVERY)
                .incarnation(Optional.of(ClusterStates.incarnation(ClusterStates.NODE_B)))
                .position(position)
                .build();
    }
}
