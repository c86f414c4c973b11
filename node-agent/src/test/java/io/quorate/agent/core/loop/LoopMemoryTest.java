package io.quorate.agent.core.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.observation.CrashPolicy;
import io.quorate.agent.core.observation.Observations;
import io.quorate.agent.core.observation.ReceiverState;
import io.quorate.agent.core.observation.Remarks;
import io.quorate.agent.core.observation.Replication;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.ServerProcess;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.common.OperationCode;
import io.quorate.common.Remark;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import io.quorate.consensus.model.WalPosition;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how long failures are reported, and what the loop derives from a series of server observations. */
class LoopMemoryTest {
    private static final Remark FAILURE = StandbyActions.CLONING.failure("no free sender");

    private final AtomicLong now = new AtomicLong(1);
    private final LoopMemory memory = new LoopMemory(now::get, now::get, CrashPolicy.DEFAULT);

    @BeforeEach
    void fail_a_clone() {
        memory.operationStarted(StandbyActions.CLONING, false);
        memory.rejoin().cloned(ActionResult.failed("no free sender"), true);
        memory.operationFailed(FAILURE);
    }

    private void pass(Duration time) {
        now.addAndGet(time.toNanos());
    }

    private static ServerObservation seen(ServerProcess process) {
        return Observations.server(process, Replication.NONE, true);
    }

    @Test
    void a_clone_that_an_election_interrupted_is_not_reported_as_failed() {
        assertThat(memory.rejoin().recentCloneFailure()).isPresent();

        memory.rejoin()
                .cloned(new ActionResult.Failed<>("reworded", ActionResult.Extent.INTERRUPTED_BY_ELECTION), true);

        assertThat(memory.rejoin().recentCloneFailure()).isEmpty();
    }

    @Test
    void the_slots_of_a_slow_primary_are_checked_less_often() {
        memory.slotsChecked();
        pass(Duration.ofMinutes(1));
        memory.recordObservation(seen(ServerProcess.SLOW_PRIMARY), false);
        assertThat(memory.view().slotsAreDue()).isFalse();

        pass(Duration.ofSeconds(11));
        assertThat(memory.view().slotsAreDue()).as("after the overload").isTrue();

        pass(Duration.ofMinutes(5));
        memory.recordObservation(seen(ServerProcess.SLOW_PRIMARY), false);
        assertThat(memory.view().slotsAreDue()).as("during a long overload").isTrue();
    }

    @Test
    void processes_are_orphans_from_the_first_observation_without_their_postmaster() {
        ServerObservation without = Observations.server(ServerProcess.UNRESPONSIVE)
                .withoutPostmaster()
                .build();
        memory.recordObservation(seen(ServerProcess.DOWN), true);
        memory.recordObservation(without, true);
        assertThat(memory.view().orphaned()).as("an observation that timed out").isEmpty();

        memory.recordObservation(seen(ServerProcess.PRIMARY), true);
        memory.recordObservation(without, true);
        pass(Duration.ofMillis(70));
        assertThat(memory.view().orphaned()).as("before a second observation").contains(Duration.ZERO);
        memory.recordObservation(without, true);
        pass(Duration.ofMillis(950));
        memory.recordObservation(without, true);
        assertThat(memory.view().orphaned()).contains(Duration.ofMillis(70));

        memory.operationStarted(OperationCode.START.named("starting"), false);
        memory.trackSilence(without);
        assertThat(memory.view().orphaned()).isEmpty();
    }

    @Test
    void a_wal_receiver_that_streams_only_for_moments_neither_delays_nor_cancels_the_diagnosis() {
        ServerObservation streaming = Observations.server(ServerProcess.IN_RECOVERY)
                .receiver(new ReceiverState(Optional.of(new NodeId("n1")), true, true))
                .build();
        ServerObservation idle = Observations.server(ServerProcess.IN_RECOVERY)
                .receiver(new ReceiverState(Optional.of(new NodeId("n1")), false, false))
                .build();
        memory.rejoin()
                .recordUpstreamAnswer(new UpstreamAnswer(
                        new Epoch(1),
                        new WalPosition(new Timeline(1), new Lsn(1)),
                        UpstreamAnswer.Verdict.FROM_ARCHIVE,
                        ""));
        for (int second = 0; second < 12; second++) {
            memory.recordObservation(second % 2 == 0 ? idle : streaming, true);
            pass(Duration.ofSeconds(1));
        }
        assertThat(memory.view().notStreaming()).isEqualTo(Duration.ofSeconds(12));
        assertThat(memory.view().upstreamAnswer()).isPresent();

        pass(Duration.ofSeconds(1));
        memory.recordObservation(streaming, true);

        assertThat(memory.view().notStreaming()).isZero();
        assertThat(memory.view().upstreamAnswer()).isEmpty();
    }

    @Test
    void a_failed_rewind_is_tried_three_times_before_the_node_is_cloned() {
        memory.rejoin().recordInterruptedRewind(true);
        memory.rewound(ActionResult.failed("pg_rewind failed"));
        memory.rewound(ActionResult.failed("pg_rewind failed"));
        assertThat(memory.view().rewindTried()).isFalse();
        assertThat(memory.view().canResumeRewind()).isTrue();

        memory.rewound(ActionResult.failed("pg_rewind failed"));

        assertThat(memory.view().rewindTried()).isTrue();
        assertThat(memory.view().canResumeRewind()).isFalse();
    }

    @Test
    void an_inaccessible_file_leads_to_a_clone_only_after_thirty_attempts() {
        for (int attempt = 0; attempt < 30; attempt++) {
            assertThat(memory.view().rewindTried()).isFalse();
            memory.rewound(new ActionResult.Failed<>("unreadable", ActionResult.Extent.FILE_INACCESSIBLE));
        }

        assertThat(memory.view().rewindTried()).isTrue();
    }

    @Test
    void ten_crashes_of_the_source_do_not_give_up_a_rewind_but_missing_wal_does() {
        for (int crash = 0; crash < 10; crash++) {
            memory.rewound(ActionResult.failedDueToSource("the primary restarted"));
            memory.rewound(ActionResult.failedBeforeStart("the primary is starting"));
        }
        assertThat(memory.view().rewindTried()).isFalse();

        memory.rewound(ActionResult.failedDueToData("a segment has already been removed"));

        assertThat(memory.view().rewindTried()).isTrue();
    }

    @Test
    void a_failed_clone_is_still_reported_when_the_old_data_is_in_use_again() {
        memory.operationStarted(OperationCode.FOLLOW.named("following"), false);
        memory.operationSucceeded();

        assertThat(memory.remarks(Remarks.NONE).problems()).containsExactly(FAILURE);
    }

    @Test
    void a_new_clone_clears_the_failure_of_the_previous_one() {
        memory.operationStarted(OperationCode.FOLLOW.named("following"), false);
        memory.operationSucceeded();
        memory.operationStarted(StandbyActions.CLONING, false);

        assertThat(memory.remarks(Remarks.NONE).problems()).isEmpty();
    }

    @Test
    void the_failure_of_an_automatic_clone_ends_when_the_standby_streams() {
        memory.operationStarted(StandbyActions.CLONING, false);
        memory.rejoin().cloned(ActionResult.failed("no free sender"), false);
        memory.operationFailed(FAILURE);

        streamFor(ReceiverState.STABLE_AFTER);

        assertThat(memory.failure()).isEmpty();
        assertThat(memory.remarks(Remarks.NONE).problems()).isEmpty();
    }

    @Test
    void the_failure_of_a_requested_clone_ends_when_the_node_becomes_the_primary() {
        streamFor(ReceiverState.STABLE_AFTER);
        assertThat(memory.failure()).contains(FAILURE);

        memory.recordObservation(seen(ServerProcess.PRIMARY), false);

        assertThat(memory.failure()).isEmpty();
        assertThat(memory.remarks(Remarks.NONE).problems()).isEmpty();
    }

    private void streamFor(Duration time) {
        ServerObservation streaming = Observations.server(ServerProcess.IN_RECOVERY)
                .receiver(new ReceiverState(Optional.of(new NodeId("n1")), true, true))
                .build();
        memory.recordObservation(streaming, true);
        pass(time);
        memory.recordObservation(streaming, true);
    }

    @Test
    void an_old_failure_is_forgotten_while_the_server_is_healthy() {
        Remark failure = OperationCode.RELOAD.operation().failure("syntax error");
        memory.operationStarted(OperationCode.RELOAD.operation(), true);
        memory.operationFailed(failure);
        pass(Duration.ofMinutes(9));
        memory.recordObservation(seen(ServerProcess.PRIMARY), true);
        assertThat(memory.failure()).contains(failure);

        pass(Duration.ofMinutes(2));
        memory.recordObservation(seen(ServerProcess.DOWN), true);
        assertThat(memory.failure()).contains(failure);

        memory.recordObservation(seen(ServerProcess.PRIMARY), true);
        assertThat(memory.failure()).isEmpty();
    }

    @Test
    void a_stall_of_the_agent_does_not_count_as_silence_of_the_server() {
        AtomicLong running = new AtomicLong();
        LoopMemory stalled = new LoopMemory(now::get, running::get, CrashPolicy.DEFAULT);
        stalled.recordObservation(Observations.server(ServerProcess.STARTING).build(), true);
        stalled.recordObservation(
                Observations.server(ServerProcess.UNRESPONSIVE).build(), true);

        now.addAndGet(Duration.ofMinutes(2).toNanos());
        running.addAndGet(Duration.ofSeconds(1).toNanos());

        assertThat(stalled.view().silence()).hasSeconds(1);
        assertThat(stalled.view().starting()).hasSeconds(1);
    }
}
