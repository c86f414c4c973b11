package io.quorate.agent.core.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.NodeFacts.Lineage;
import io.quorate.agent.core.decision.sync.SyncWork;
import io.quorate.agent.core.loop.LoopMemoryBuilder;
import io.quorate.agent.core.observation.GuardView;
import io.quorate.agent.core.observation.LeaseView;
import io.quorate.agent.core.observation.NodeStatus;
import io.quorate.agent.core.observation.NodeView;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.RenewalView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Promotion;
import io.quorate.consensus.model.ReservedTimeline;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the lineage evaluation on the standby node-b, whose primary is node-a. */
class LineageEvaluationTest {
    private static final Epoch EPOCH = ClusterStates.EPOCH;
    private static final Duration SHORT = NodeFactsReader.MAX_TIME_WITHOUT_STREAMING;
    private static final Duration LONG = SHORT.plusMillis(1);
    private static final WalPosition IN_LINE = ClusterStates.position("0/3000000");
    /** A position after the fork point of {@link ClusterStates#healthy}. */
    private static final WalPosition DIVERGED = ClusterStates.position(1, "0/2000008");

    private static final WalPosition FORGOTTEN = ClusterStates.position(3, "0/3000000");
    private static final WalPosition MANUALLY_PROMOTED = ClusterStates.position(3, "0/3000000");

    private final ClusterState state = ClusterStates.healthy();

    /** A state whose oldest recorded promotion created timeline 10. */
    private final ClusterState later = state.change()
            .history(List.of(new Promotion(
                    EPOCH,
                    1,
                    ClusterStates.NODE_A,
                    new Timeline(10),
                    new Timeline(9),
                    ClusterStates.FORK,
                    "a test",
                    0)))
            .lastTimeline(Optional.of(new ReservedTimeline(EPOCH, new Timeline(10))))
            .build();

    @ParameterizedTest
    @EnumSource(
            value = Verdict.class,
            names = {"FITS", "NOT_KNOWN"})
    void a_standby_with_compatible_wal_keeps_following_however_long_it_does_not_stream(Verdict verdict) {
        assertThat(lineage(state, IN_LINE, LONG)).isEqualTo(Lineage.IN_LINE);
        assertThat(lineage(state, IN_LINE, LONG, verdict)).isEqualTo(Lineage.IN_LINE);
    }

    @Test
    void the_primarys_response_is_combined_with_the_recorded_promotions() {
        assertThat(lineage(state, IN_LINE, LONG, Verdict.WAL_GONE)).isEqualTo(Lineage.WAL_GONE);
        assertThat(lineage(state, IN_LINE, LONG, Verdict.DIVERGED)).isEqualTo(Lineage.DIVERGED);
        assertThat(lineage(state, DIVERGED, SHORT, Verdict.FITS)).isEqualTo(Lineage.DIVERGED);
    }

    @Test
    void a_standby_that_has_only_received_wal_beyond_the_fork_neither_follows_nor_rewinds_until_it_has_asked() {
        NodeFacts unasked = replayedTo(ClusterStates.FORK, memory(Duration.ZERO));
        assertThat(unasked.lineage()).isEqualTo(Lineage.NOT_TOLD);
        assertThat(unasked.is(Fact.QUESTION_DUE)).isTrue();

        assertThat(lineageAfter(ClusterStates.FORK, Verdict.FITS)).isEqualTo(Lineage.IN_LINE);
        assertThat(lineageAfter(ClusterStates.FORK, Verdict.DIVERGED)).isEqualTo(Lineage.DIVERGED);
        assertThat(lineageAfter(ClusterStates.FORK, Verdict.NOT_KNOWN)).isEqualTo(Lineage.NOT_TOLD);
        assertThat(lineageAfter(ClusterStates.FORK, Verdict.INCOMPLETE_RECORD)).isEqualTo(Lineage.NOT_TOLD);
    }

    @Test
    void a_standby_that_has_replayed_beyond_the_fork_has_diverged_whatever_was_answered() {
        assertThat(lineageAfter(DIVERGED.lsn(), Verdict.FITS)).isEqualTo(Lineage.DIVERGED);
    }

    @ParameterizedTest
    @EnumSource(
            value = ServerProcess.class,
            names = {"DOWN", "STARTING", "IN_RECOVERY"})
    void an_interrupted_rewind_is_resumed_whether_or_not_its_server_still_runs(ServerProcess process) {
        NodeFacts facts = read(
                state,
                Observations.server(process).unfinished().build(),
                new LoopMemoryBuilder().withInterruptedRewind(),
                StatusBuilder.primary("node-a").build());

        assertThat(facts.server()).isEqualTo(NodeFacts.Server.UNFINISHED);
        assertThat(facts.is(Fact.REWIND_RESUMABLE)).isTrue();
    }

    private Lineage lineageAfter(Lsn replayed, Verdict verdict) {
        return replayedTo(replayed, answered(DIVERGED, SHORT, verdict)).lineage();
    }

    private NodeFacts replayedTo(Lsn replayed, LoopMemoryBuilder memory) {
        ServerObservation server = Observations.server(ServerProcess.IN_RECOVERY)
                .position(DIVERGED)
                .replayed(replayed)
                .build();
        return read(state, server, memory, StatusBuilder.primary("node-a").build());
    }

    @Test
    void a_response_about_another_position_or_epoch_is_ignored() {
        WalPosition before = ClusterStates.position("0/2FFFFFF");
        UpstreamAnswer old = new UpstreamAnswer(EPOCH, before, Verdict.WAL_GONE, "");
        UpstreamAnswer others = new UpstreamAnswer(EPOCH.next(), IN_LINE, Verdict.WAL_GONE, "");

        assertThat(read(state, IN_LINE, memory(LONG).withUpstreamAnswer(old)).lineage())
                .isEqualTo(Lineage.IN_LINE);
        assertThat(read(state, IN_LINE, memory(LONG).withUpstreamAnswer(others)).lineage())
                .isEqualTo(Lineage.IN_LINE);
    }

    @Test
    void for_a_timeline_older_than_the_records_only_the_primarys_response_decides() {
        assertThat(lineage(later, FORGOTTEN, LONG)).isEqualTo(Lineage.NOT_TOLD);
        assertThat(lineage(later, FORGOTTEN, LONG, Verdict.NOT_KNOWN)).isEqualTo(Lineage.NOT_TOLD);
        assertThat(lineage(later, FORGOTTEN, LONG, Verdict.FITS)).isEqualTo(Lineage.IN_LINE);
        assertThat(lineage(later, FORGOTTEN, LONG, Verdict.DIVERGED)).isEqualTo(Lineage.DIVERGED);
        assertThat(lineage(later, FORGOTTEN, LONG, Verdict.WAL_GONE)).isEqualTo(Lineage.WAL_GONE);
    }

    @Test
    void an_unreserved_timeline_has_diverged_if_the_primary_never_had_it() {
        assertThat(lineage(state, MANUALLY_PROMOTED, LONG)).isEqualTo(Lineage.NOT_TOLD);
        assertThat(lineage(state, MANUALLY_PROMOTED, LONG, Verdict.FITS)).isEqualTo(Lineage.NOT_TOLD);
        assertThat(lineage(state, MANUALLY_PROMOTED, LONG, Verdict.DIVERGED)).isEqualTo(Lineage.DIVERGED);
    }

    @Test
    void the_primary_is_queried_after_a_delay_or_immediately_for_a_timeline_older_than_the_records() {
        assertThat(isQueryDue(state, IN_LINE, memory(SHORT))).isFalse();
        assertThat(isQueryDue(state, IN_LINE, memory(LONG))).isTrue();
        assertThat(isQueryDue(state, DIVERGED, memory(LONG))).isFalse();
        assertThat(isQueryDue(state, MANUALLY_PROMOTED, memory(SHORT))).isFalse();
        assertThat(isQueryDue(state, MANUALLY_PROMOTED, memory(LONG))).isTrue();
        assertThat(isQueryDue(later, FORGOTTEN, memory(Duration.ZERO))).isTrue();
    }

    @Test
    void the_query_is_repeated_until_the_data_is_known_to_need_replacing() {
        assertThat(isQueryDue(state, IN_LINE, answered(IN_LINE, SHORT, Verdict.NOT_KNOWN)))
                .isFalse();
        assertThat(isQueryDue(state, IN_LINE, answered(IN_LINE, LONG, Verdict.NOT_KNOWN)))
                .isTrue();
        assertThat(isQueryDue(state, IN_LINE, answered(IN_LINE, LONG, Verdict.FITS)))
                .isTrue();
        assertThat(isQueryDue(state, IN_LINE, answered(IN_LINE, LONG, Verdict.WAL_GONE)))
                .isFalse();
        assertThat(isQueryDue(state, IN_LINE, answered(IN_LINE, LONG, Verdict.DIVERGED)))
                .isFalse();
        assertThat(isQueryDue(later, FORGOTTEN, answered(FORGOTTEN, SHORT, Verdict.NOT_KNOWN)))
                .isFalse();
    }

    @Test
    void a_standby_that_requires_tls_queries_a_primary_without_tls_sooner() {
        Duration soon = NodeFactsReader.MAX_TIME_WITHOUT_TLS.plusMillis(1);
        ReceiverState demanding = new ReceiverState(Optional.of(ClusterStates.NODE_A), false, false, true);
        ReceiverState asking = new ReceiverState(Optional.of(ClusterStates.NODE_A), false, false, false);

        assertThat(isAsked(demanding, soon, false)).isTrue();
        assertThat(isAsked(demanding, Duration.ZERO, false)).isFalse();
        assertThat(isAsked(demanding, soon, true)).isFalse();
        assertThat(isAsked(asking, soon, false)).isFalse();
    }

    private boolean isAsked(ReceiverState receiver, Duration notStreaming, boolean isTlsTaken) {
        NodeStatus primary = StatusBuilder.primary("node-a")
                .position(state.primary().orElseThrow().timeline().number(), 1)
                .acceptsTls(isTlsTaken)
                .build();
        return read(state, receiver, memory(notStreaming), primary).is(Fact.QUESTION_DUE);
    }

    @Test
    void a_primary_that_is_not_up_is_not_asked() {
        assertThat(read(
                                state,
                                IN_LINE,
                                memory(LONG),
                                StatusBuilder.standby("node-a", "node-c").build())
                        .is(Fact.QUESTION_DUE))
                .isFalse();
    }

    private static Lineage lineage(ClusterState state, WalPosition end, Duration notStreaming) {
        return read(state, end, memory(notStreaming)).lineage();
    }

    private static Lineage lineage(ClusterState state, WalPosition end, Duration notStreaming, Verdict verdict) {
        return read(state, end, answered(end, notStreaming, verdict)).lineage();
    }

    private static boolean isQueryDue(ClusterState state, WalPosition end, LoopMemoryBuilder memory) {
        return read(state, end, memory).is(Fact.QUESTION_DUE);
    }

    private static LoopMemoryBuilder memory(Duration notStreaming) {
        return new LoopMemoryBuilder()
                .saw(Observations.server(ServerProcess.IN_RECOVERY).build(), notStreaming);
    }

    private static LoopMemoryBuilder answered(WalPosition end, Duration notStreaming, Verdict verdict) {
        return memory(notStreaming).withUpstreamAnswer(new UpstreamAnswer(EPOCH, end, verdict, ""));
    }

    private static NodeFacts read(ClusterState state, WalPosition end, LoopMemoryBuilder memory) {
        long timeline = state.primary().orElseThrow().timeline().number();
        return read(
                state,
                end,
                memory,
                StatusBuilder.primary("node-a").position(timeline, 1).build());
    }

    private static NodeFacts read(ClusterState state, WalPosition end, LoopMemoryBuilder memory, NodeStatus primary) {
        ServerObservation server =
                Observations.server(ServerProcess.IN_RECOVERY).position(end).build();
        return read(state, server, memory, primary);
    }

    private static NodeFacts read(
            ClusterState state, ReceiverState receiver, LoopMemoryBuilder memory, NodeStatus primary) {
        ServerObservation server = Observations.server(ServerProcess.IN_RECOVERY)
                .position(IN_LINE)
                .receiver(receiver)
                .build();
        return read(state, server, memory, primary);
    }

    private static NodeFacts read(
            ClusterState state, ServerObservation server, LoopMemoryBuilder memory, NodeStatus primary) {
        NodeView view = new NodeView(
                ClusterStates.NODE_B,
                state,
                false,
                true,
                server,
                new LeaseView(false, false),
                GuardView.IDLE,
                RenewalView.NOT_DUE,
                memory.remembered(),
                Map.of(ClusterStates.NODE_A, new SeenStatus(primary, Duration.ZERO)));
        return NodeFactsReader.read(view, SyncWork.NONE);
    }
}
