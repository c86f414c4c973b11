package io.quorate.agent.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.decision.NodeFacts.Lineage;
import io.quorate.agent.decision.sync.SyncWork;
import io.quorate.agent.loop.LoopPast;
import io.quorate.agent.observation.GuardView;
import io.quorate.agent.observation.LeaseView;
import io.quorate.agent.observation.NodeStatus;
import io.quorate.agent.observation.NodeView;
import io.quorate.agent.observation.Observations;
import io.quorate.agent.observation.ReceiverState;
import io.quorate.agent.observation.RenewalView;
import io.quorate.agent.observation.SeenStatus;
import io.quorate.agent.observation.ServerObservation;
import io.quorate.agent.observation.ServerProcess;
import io.quorate.agent.observation.UpstreamAnswer;
import io.quorate.agent.observation.UpstreamAnswer.Verdict;
import io.quorate.agent.peer.StatusBuilder;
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
class LineageReadingTest {
    private static final Epoch EPOCH = ClusterStates.EPOCH;
    private static final Duration SHORT = NodeFactsReader.LONGEST_WITHOUT_STREAM;
    private static final Duration LONG = SHORT.plusMillis(1);
    private static final WalPosition IN_LINE = ClusterStates.position("0/3000000");
    /** A position after the fork point of {@link ClusterStates#healthy}. */
    private static final WalPosition DIVERGED = ClusterStates.position(1, "0/2000008");

    private static final WalPosition FORGOTTEN = ClusterStates.position(3, "0/3000000");
    private static final WalPosition BY_HAND = ClusterStates.position(3, "0/3000000");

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
    void a_standby_in_line_goes_on_following_however_long_it_does_not_stream(Verdict said) {
        assertThat(lineage(state, IN_LINE, LONG)).isEqualTo(Lineage.IN_LINE);
        assertThat(lineage(state, IN_LINE, LONG, said)).isEqualTo(Lineage.IN_LINE);
    }

    @Test
    void what_the_primary_knows_of_a_standby_counts_beside_the_records() {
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
                new LoopPast().withInterruptedRewind(),
                StatusBuilder.primary("node-a").build());

        assertThat(facts.server()).isEqualTo(NodeFacts.Server.UNFINISHED);
        assertThat(facts.is(Fact.REWIND_RESUMABLE)).isTrue();
    }

    private Lineage lineageAfter(Lsn replayed, Verdict said) {
        return replayedTo(replayed, answered(DIVERGED, SHORT, said)).lineage();
    }

    private NodeFacts replayedTo(Lsn replayed, LoopPast memory) {
        ServerObservation server = Observations.server(ServerProcess.IN_RECOVERY)
                .position(DIVERGED)
                .replayed(replayed)
                .build();
        return read(state, server, memory, StatusBuilder.primary("node-a").build());
    }

    @Test
    void it_says_nothing_of_other_wal_or_of_another_primary() {
        WalPosition before = ClusterStates.position("0/2FFFFFF");
        UpstreamAnswer old = new UpstreamAnswer(EPOCH, before, Verdict.WAL_GONE, "");
        UpstreamAnswer others = new UpstreamAnswer(EPOCH.next(), IN_LINE, Verdict.WAL_GONE, "");

        assertThat(read(state, IN_LINE, memory(LONG).told(old)).lineage()).isEqualTo(Lineage.IN_LINE);
        assertThat(read(state, IN_LINE, memory(LONG).told(others)).lineage()).isEqualTo(Lineage.IN_LINE);
    }

    @Test
    void where_the_records_end_the_primary_decides_and_nothing_is_done_before_it_has() {
        assertThat(lineage(later, FORGOTTEN, LONG)).isEqualTo(Lineage.NOT_TOLD);
        assertThat(lineage(later, FORGOTTEN, LONG, Verdict.NOT_KNOWN)).isEqualTo(Lineage.NOT_TOLD);
        assertThat(lineage(later, FORGOTTEN, LONG, Verdict.FITS)).isEqualTo(Lineage.IN_LINE);
        assertThat(lineage(later, FORGOTTEN, LONG, Verdict.DIVERGED)).isEqualTo(Lineage.DIVERGED);
        assertThat(lineage(later, FORGOTTEN, LONG, Verdict.WAL_GONE)).isEqualTo(Lineage.WAL_GONE);
    }

    @Test
    void a_timeline_that_nobody_reserved_diverges_when_the_primary_never_had_it() {
        assertThat(lineage(state, BY_HAND, LONG)).isEqualTo(Lineage.NOT_TOLD);
        assertThat(lineage(state, BY_HAND, LONG, Verdict.FITS)).isEqualTo(Lineage.NOT_TOLD);
        assertThat(lineage(state, BY_HAND, LONG, Verdict.DIVERGED)).isEqualTo(Lineage.DIVERGED);
    }

    @Test
    void the_primary_is_asked_when_a_standby_does_not_stream_for_a_while_and_where_the_records_end_at_once() {
        assertThat(isAsked(state, IN_LINE, memory(SHORT))).isFalse();
        assertThat(isAsked(state, IN_LINE, memory(LONG))).isTrue();
        assertThat(isAsked(state, DIVERGED, memory(LONG))).isFalse();
        assertThat(isAsked(state, BY_HAND, memory(SHORT))).isFalse();
        assertThat(isAsked(state, BY_HAND, memory(LONG))).isTrue();
        assertThat(isAsked(later, FORGOTTEN, memory(Duration.ZERO))).isTrue();
    }

    @Test
    void it_is_asked_again_until_it_is_known_that_the_data_must_go() {
        assertThat(isAsked(state, IN_LINE, answered(IN_LINE, SHORT, Verdict.NOT_KNOWN)))
                .isFalse();
        assertThat(isAsked(state, IN_LINE, answered(IN_LINE, LONG, Verdict.NOT_KNOWN)))
                .isTrue();
        assertThat(isAsked(state, IN_LINE, answered(IN_LINE, LONG, Verdict.FITS)))
                .isTrue();
        assertThat(isAsked(state, IN_LINE, answered(IN_LINE, LONG, Verdict.WAL_GONE)))
                .isFalse();
        assertThat(isAsked(state, IN_LINE, answered(IN_LINE, LONG, Verdict.DIVERGED)))
                .isFalse();
        assertThat(isAsked(later, FORGOTTEN, answered(FORGOTTEN, SHORT, Verdict.NOT_KNOWN)))
                .isFalse();
    }

    @Test
    void who_demands_tls_of_a_primary_that_has_none_any_more_asks_soon() {
        Duration soon = NodeFactsReader.LONGEST_WITHOUT_TLS.plusMillis(1);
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
                .takesTls(isTlsTaken)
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

    private static Lineage lineage(ClusterState state, WalPosition end, Duration notStreaming, Verdict said) {
        return read(state, end, answered(end, notStreaming, said)).lineage();
    }

    private static boolean isAsked(ClusterState state, WalPosition end, LoopPast memory) {
        return read(state, end, memory).is(Fact.QUESTION_DUE);
    }

    private static LoopPast memory(Duration notStreaming) {
        return new LoopPast().saw(Observations.server(ServerProcess.IN_RECOVERY).build(), notStreaming);
    }

    private static LoopPast answered(WalPosition end, Duration notStreaming, Verdict said) {
        return memory(notStreaming).told(new UpstreamAnswer(EPOCH, end, said, ""));
    }

    private static NodeFacts read(ClusterState state, WalPosition end, LoopPast memory) {
        long timeline = state.primary().orElseThrow().timeline().number();
        return read(
                state,
                end,
                memory,
                StatusBuilder.primary("node-a").position(timeline, 1).build());
    }

    private static NodeFacts read(ClusterState state, WalPosition end, LoopPast memory, NodeStatus primary) {
        ServerObservation server =
                Observations.server(ServerProcess.IN_RECOVERY).position(end).build();
        return read(state, server, memory, primary);
    }

    private static NodeFacts read(ClusterState state, ReceiverState receiver, LoopPast memory, NodeStatus primary) {
        ServerObservation server = Observations.server(ServerProcess.IN_RECOVERY)
                .position(IN_LINE)
                .receiver(receiver)
                .build();
        return read(state, server, memory, primary);
    }

    private static NodeFacts read(ClusterState state, ServerObservation server, LoopPast memory, NodeStatus primary) {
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
