package io.quorate.agent.core.loop;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.FlushedWal;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerBuilder;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.StandbyProgress;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.AcknowledgedWal;
import io.quorate.consensus.model.Acknowledgements;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.MoveCounts;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.SyncSet;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AcknowledgementTrackerTest {
    private static final SyncSet ONE_OF_TWO = new SyncSet(Set.of(NODE_B, NODE_C), 1);
    private static final String FLUSHED = "0/3004100";

    private final AcknowledgementTracker tracker = new AcknowledgementTracker();
    private ClusterState state = ClusterStates.quorum(ClusterStates.healthy())
            .change()
            .formatVersion(Acknowledgements.FORMAT)
            .build();
    private Optional<AcknowledgedWal> known = Optional.empty();

    @Test
    void the_primary_needs_the_standbys_of_both_its_setting_and_its_record() {
        assertThat(primary(ONE_OF_TWO, "0/3000100", FLUSHED)).contains("0/3000100");
        assertThat(primary(SyncSet.ASYNCHRONOUS, "0/3000100", FLUSHED)).contains("0/3000100");
        assertThat(primary(new SyncSet(Set.of(NODE_B, NODE_C), 2), "0/3000100", FLUSHED))
                .isEmpty();

        state = state.change()
                .sync(Optional.of(ClusterStates.established(Map.of(), 0)))
                .build();
        assertThat(primary(ONE_OF_TWO, "0/3000100", FLUSHED)).contains("0/3000100");
        assertThat(primary(SyncSet.BLOCKED, "0/3000100", FLUSHED)).isEmpty();
        assertThat(primary(SyncSet.ASYNCHRONOUS, "0/3000100", FLUSHED)).contains(FLUSHED);
    }

    @Test
    void a_page_boundary_counts_only_up_to_a_known_end_of_a_record() {
        assertThat(primary(ONE_OF_TWO, "0/3000000", "0/3000100")).isEmpty();
        assertThat(primary(ONE_OF_TWO, "0/3002000", "0/3004000")).contains("0/3000100");
        assertThat(primary(ONE_OF_TWO, "0/3004000", FLUSHED)).contains("0/3004000");
    }

    @Test
    void nothing_is_recorded_under_async_or_in_an_earlier_format() {
        ClusterState current = state;
        state = current.change().settings(ClusterStates.ASYNC).build();
        assertThat(primary(ONE_OF_TWO, FLUSHED, FLUSHED)).isEmpty();
        state = current.change().formatVersion(Acknowledgements.FORMAT - 1).build();
        assertThat(primary(ONE_OF_TWO, FLUSHED, FLUSHED)).isEmpty();
    }

    @Test
    void a_standby_records_as_much_of_the_reported_position_as_it_has_without_any_renewal() {
        assertThat(standby("0/3009100")).contains(FLUSHED);
        assertThat(standby("0/3002100")).contains("0/3002100");
        assertThat(standby("0/3002000")).contains("0/3000100");
    }

    @Test
    void a_standby_keeps_the_record_of_a_history_that_the_cluster_has_forgotten() {
        known = Optional.of(new AcknowledgedWal(position("0/3000100"), EPOCH, 5));

        assertThat(standby("0/3009100")).isEmpty();
    }

    private Optional<String> primary(SyncSet configured, String confirmed, String recordEnd) {
        StandbyProgress standby = new StandbyProgress(NODE_B, EPOCH, Optional.of(Lsn.parse(confirmed)), true);
        return next(
                NODE_A,
                Observations.server(ServerProcess.PRIMARY)
                        .position(position(FLUSHED))
                        .replication(new Replication(
                                Optional.of(configured),
                                List.of(standby),
                                MoveCounts.NONE,
                                Optional.of(Lsn.parse(recordEnd)))));
    }

    private Optional<String> standby(String received) {
        return next(
                NODE_B,
                Observations.server(ServerProcess.IN_RECOVERY)
                        .position(position(received))
                        .replayed(Lsn.parse("0/3000100")));
    }

    private Optional<String> next(NodeId self, ServerBuilder builder) {
        ServerObservation server =
                builder.incarnation(Optional.of(incarnation(self))).build();
        Optional<FlushedWal> flushed = FlushedWal.advance(Optional.empty(), server)
                .map(own -> known.map(own::withAcknowledged).orElse(own));
        SeenStatus primary = new SeenStatus(
                StatusBuilder.primary("node-a").acknowledged(position(FLUSHED)).build(), Duration.ZERO);
        return tracker.next(new NodeView(
                        self,
                        state,
                        false,
                        true,
                        server,
                        new LeaseView(false, false),
                        GuardView.IDLE,
                        RenewalView.NOT_DUE,
                        new LoopMemoryBuilder()
                                .withWal(flushed, Optional.empty())
                                .remembered(),
                        Map.of(NODE_A, primary)))
                .flatMap(FlushedWal::acknowledged)
                .map(own -> own.position().lsn().toString());
    }
}
