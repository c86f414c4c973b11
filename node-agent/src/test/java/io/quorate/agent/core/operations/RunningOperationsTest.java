package io.quorate.agent.core.operations;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.healthy;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.events.Note;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.common.OperationKind;
import io.quorate.common.RunningOperation;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.Switchover;
import io.quorate.consensus.statemachine.ClusterStateMachine;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class RunningOperationsTest {
    private volatile ClusterState state = quorum(healthy());
    private final List<Note> events = new CopyOnWriteArrayList<>();
    private final RunningOperations operations =
            new RunningOperations(NODE_A, () -> new ClusterView(state, Map.of(), SeenStatus.FRESH), events::add);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final CountDownLatch end = new CountDownLatch(1);

    @AfterEach
    void close() {
        threads.shutdownNow();
    }

    @Test
    void the_last_result_of_each_kind_is_kept_until_it_runs_again() throws Exception {
        var backup = start(OperationKind.BACKUP);
        assertThat(operations.cancel(OperationKind.BACKUP, "bob")).isEmpty();
        String reason = failure(backup);
        var idle = operations.run(
                OperationKind.BACKUP, "scheduled backup", "", phase -> {}, Runnable::run, entry -> ActionResult.done());
        assertThat(idle).isDone();
        assertThat(operations.results())
                .map(result -> result.failure().orElse("none"))
                .containsExactly(reason);

        var again = start(OperationKind.BACKUP);
        assertThat(operations.results()).isEmpty();
        end.countDown();
        again.get(20, TimeUnit.SECONDS);
        assertThat(operations.results())
                .map(result -> result.failure().orElse("none"))
                .containsExactly("none");
    }

    @Test
    void an_operation_is_listed_until_it_ends_and_its_result_is_recorded() throws Exception {
        var restore = start(OperationKind.RESTORE);
        assertThat(operations.list()).extracting(RunningOperation::id).containsExactly("restore@" + NODE_A);

        end.countDown();

        assertThat(restore.get(20, TimeUnit.SECONDS)).isInstanceOf(ActionResult.Done.class);
        assertThat(operations.list()).isEmpty();
        assertThat(events).extracting(Note::what).containsExactly("the restore succeeded");
    }

    @Test
    void a_conflicting_operation_does_not_start() throws Exception {
        var _ = start(OperationKind.RESTORE);

        assertThat(failure(start(OperationKind.UPGRADE))).contains("the restore on", "anna", "operations cancel");
        assertThat(operations.list()).hasSize(1);
    }

    @Test
    void a_restore_cancels_the_backup_of_its_node() throws Exception {
        var backup = start(OperationKind.BACKUP);
        var restore = start(OperationKind.RESTORE);

        assertThat(failure(backup)).startsWith("the backup was cancelled because of the restore");
        assertThat(restore).isNotDone();
    }

    @Test
    void a_fence_cancels_what_needs_the_primary_but_not_a_verification() throws Exception {
        var restore = start(OperationKind.RESTORE);
        var verification = start(OperationKind.VERIFICATION);

        operations.update(false);

        assertThat(failure(restore)).contains("cancelled because " + NODE_A + " is no longer the primary");
        end.countDown();
        assertThat(verification.get(20, TimeUnit.SECONDS)).isInstanceOf(ActionResult.Done.class);
    }

    @Test
    void the_end_of_the_lease_cancels_a_backup() throws Exception {
        var backup = start(OperationKind.BACKUP);

        apply(new ClusterCommand.ExpireLease(EPOCH, 5));

        assertThat(failure(backup)).contains("no longer the primary");
    }

    @Test
    void a_restore_without_a_primary_outlasts_a_lease_that_was_never_established() throws Exception {
        state = state.change().sync(Optional.empty()).build();
        var restore = start(OperationKind.RESTORE);

        operations.update(false);

        assertThatThrownBy(() -> restore.get(500, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        end.countDown();
        assertThat(restore.get(20, TimeUnit.SECONDS)).isInstanceOf(ActionResult.Done.class);
    }

    @Test
    void a_switchover_that_was_not_refused_cancels_a_restore() throws Exception {
        var restore = start(OperationKind.RESTORE);

        apply(new ClusterCommand.BeginSwitchover(1, Switchover.Kind.SWITCHOVER, Optional.of(NODE_A), NODE_B, "disk"));

        assertThat(failure(restore))
                .isEqualTo("the restore was cancelled because of the switchover to " + NODE_B + " (requested by disk)");
    }

    @Test
    void a_bug_ends_the_operation() throws Exception {
        assertThat(failure(operations.track(OperationKind.BACKUP, "backup", "anna", phase -> {}, entry -> {
                    throw new IllegalStateException("bug");
                })))
                .startsWith("internal error");
        assertThat(operations.list()).isEmpty();
    }

    private void apply(ClusterCommand command) {
        state = ClusterStateMachine.apply(state, command).state();
        operations.update(true);
    }

    private CompletableFuture<ActionResult<Boolean>> start(OperationKind kind) {
        return operations.run(kind, kind.id(), "anna", phase -> {}, threads, entry -> {
            try {
                return ActionResult.done(end.await(1, TimeUnit.MINUTES));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return ActionResult.failed("interrupted");
            }
        });
    }

    private static String failure(CompletableFuture<ActionResult<Boolean>> result) throws Exception {
        return ((ActionResult.Failed<Boolean>) result.get(20, TimeUnit.SECONDS)).reason();
    }
}
