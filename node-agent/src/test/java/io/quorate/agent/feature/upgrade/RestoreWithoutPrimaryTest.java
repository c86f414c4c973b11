package io.quorate.agent.feature.upgrade;

import static io.quorate.consensus.model.ClusterStates.EPOCH;
import static io.quorate.consensus.model.ClusterStates.NODE_A;
import static io.quorate.consensus.model.ClusterStates.NODE_B;
import static io.quorate.consensus.model.ClusterStates.NODE_C;
import static io.quorate.consensus.model.ClusterStates.SYSTEM_IDENTIFIER;
import static io.quorate.consensus.model.ClusterStates.expired;
import static io.quorate.consensus.model.ClusterStates.incarnation;
import static io.quorate.consensus.model.ClusterStates.position;
import static io.quorate.consensus.model.ClusterStates.quorum;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.events.Journal;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.observation.ElectionPromise;
import io.quorate.agent.core.observation.SeenStatus;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.feature.upgrade.model.Findings;
import io.quorate.agent.feature.upgrade.model.MajorUpgrade.NewSystem;
import io.quorate.agent.feature.upgrade.model.OfflineRestore;
import io.quorate.agent.feature.upgrade.model.Replacement;
import io.quorate.agent.network.peer.StatusBuilder;
import io.quorate.agent.postgres.datadir.PendingRestore;
import io.quorate.common.OperationKind;
import io.quorate.consensus.command.ClusterCommand;
import io.quorate.consensus.command.Evidence;
import io.quorate.consensus.command.Promise;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.Timeline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class RestoreWithoutPrimaryTest {
    private static final long NEXT_SYSTEM = 77;
    private static final Path DIRECTORY = Path.of("/repaired");
    private static final Epoch NEXT = EPOCH.next();

    private final StateLog log = new StateLog(quorum(expired())
            .change()
            .formatVersion(ClusterState.FORMAT_VERSION)
            .build());
    private final RunningOperations operations = new RunningOperations(NODE_B, this::view, Journal.NONE);
    private final Map<NodeId, SeenStatus> statuses = new ConcurrentHashMap<>();
    private final Data data = new Data();

    private ClusterView view() {
        Map<NodeId, SeenStatus> all = new HashMap<>(statuses);
        if (data.installedIn.isDone()) {
            all.put(NODE_B, new SeenStatus(StatusBuilder.primary(NODE_B.name()).build(), Duration.ZERO));
        }
        return new ClusterView(log.applied().state(), all, SeenStatus.FRESH);
    }

    private void report(NodeId node, boolean hasPromised) {
        StatusBuilder status = StatusBuilder.standby(node.name(), NODE_A.name()).system(SYSTEM_IDENTIFIER);
        if (hasPromised) {
            status.cut(
                    new ElectionPromise(log.applied().state().lastEpoch(), position("0/9000000"), incarnation(node)));
        }
        statuses.put(node, new SeenStatus(status.build(), Duration.ZERO));
    }

    /** Replays until the restore is interrupted, or for several checks of the election. */
    private static void replay() {
        LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
    }

    private RestoreWithoutPrimary start() {
        return new RestoreWithoutPrimary(
                NODE_B,
                log,
                this::view,
                log::propose,
                operations,
                data,
                step -> CompletableFuture.runAsync(step, task -> new Thread(task, "operation").start()));
    }

    private ActionResult<Findings> restore() throws Exception {
        try (RestoreWithoutPrimary restore = start()) {
            return restore.run(
                            new Replacement.FromDirectory(DIRECTORY),
                            log.applied().state(),
                            false,
                            "anna",
                            phase -> {})
                    .get(30, TimeUnit.SECONDS);
        }
    }

    private void apply(ClusterCommand command) {
        assertThat(log.apply(command).rejection()).isEmpty();
    }

    private void electTheLastPrimary() {
        Promise promise = new Promise(NODE_A, position("0/9000000"), incarnation(NODE_A), NEXT);
        apply(new ClusterCommand.GrantLease(NODE_A, NEXT, new Evidence.Promises(List.of(promise)), "rule"));
    }

    @Test
    void the_data_is_installed_only_after_the_raft_log_has_accepted_it() throws Exception {
        log.loseAnswers(2);

        assertThat(restore()).isInstanceOf(ActionResult.Done.class);

        assertThat(data.installedIn).isCompletedWithValue(Optional.of(NEXT_SYSTEM));
        assertThat(log.applied().state().lease().orElseThrow().incarnation())
                .contains(OfflineRestore.incarnationOf(NEXT_SYSTEM));
    }

    @Test
    void a_primary_that_may_have_accepted_writes_meanwhile_ends_the_restore_even_if_it_has_failed_again()
            throws Exception {
        data.whileCreating = () -> {
            Timeline timeline = new Timeline(3);
            electTheLastPrimary();
            apply(new ClusterCommand.RenewLease(NODE_A, NEXT, Optional.empty(), Optional.empty()));
            apply(new ClusterCommand.ReserveTimeline(NODE_A, NEXT, timeline));
            apply(new ClusterCommand.ReportPromoted(
                    NODE_A,
                    NEXT,
                    timeline,
                    ClusterStates.TIMELINE,
                    position("0/9000000").lsn()));
            apply(new ClusterCommand.EstablishEpoch(NODE_A, NEXT, incarnation(NODE_A), Map.of(), 0));
            apply(new ClusterCommand.ExpireLease(NEXT, 1));
        };

        // The promotion already cancels the restore, if a subscriber of the log sees that intermediate state.
        assertThat(restore().toString()).containsAnyOf(NODE_A + " has become primary", NODE_A + " has been promoted");

        assertThat(log.applied().state().systemIdentifier()).contains(SYSTEM_IDENTIFIER);
        assertThat(data.installedIn).isNotDone();
    }

    @Test
    void a_node_that_held_the_lease_without_becoming_primary_does_not_prevent_the_restore() throws Exception {
        data.whileCreating = () -> {
            electTheLastPrimary();
            apply(new ClusterCommand.ExpireLease(NEXT, 0));
        };

        assertThat(restore()).isInstanceOf(ActionResult.Done.class);
    }

    @Test
    void a_cancelled_restore_proposes_nothing() throws Exception {
        data.whileCreating = () -> operations.cancel(OperationKind.RESTORE, "bob");

        assertThat(restore().toString()).contains("cancelled by bob");

        assertThat(log.applied().state().lastEpoch()).isEqualTo(EPOCH);
    }

    @Test
    void the_next_agent_keeps_proposed_data_and_installs_it_when_the_proposal_is_applied_late() throws Exception {
        data.pending = Optional.of(new PendingRestore(DIRECTORY, NEXT_SYSTEM, NEXT));
        RestoreWithoutPrimary next = start();
        try (next) {
            data.examined.get(30, TimeUnit.SECONDS);
            apply(new ClusterCommand.ReplaceDatabase(
                    new DatabaseReplacement(NODE_B, NEXT, SYSTEM_IDENTIFIER, NEXT_SYSTEM, 18, "anna"),
                    Optional.of(OfflineRestore.incarnationOf(NEXT_SYSTEM))));

            assertThat(data.installedIn.get(30, TimeUnit.SECONDS)).contains(NEXT_SYSTEM);
        }
    }

    @Test
    void the_next_agent_discards_proposed_data_once_another_grant_has_taken_its_epoch() throws Exception {
        data.pending = Optional.of(new PendingRestore(DIRECTORY, NEXT_SYSTEM, NEXT));
        electTheLastPrimary();
        RestoreWithoutPrimary next = start();
        try (next) {
            data.discarded.get(30, TimeUnit.SECONDS);

            assertThat(data.installedIn).isNotDone();
        }
    }

    @Test
    void a_second_restore_keeps_accepted_data_that_could_not_be_installed_unless_that_data_is_gone() throws Exception {
        data.installation = ActionResult.failed("rename it");
        assertThat(restore().toString()).contains("has switched to the new data");
        apply(new ClusterCommand.ExpireLease(NEXT, 0));
        Optional<PendingRestore> accepted = data.pending;
        data.system++;

        assertThat(restore().toString()).contains("an earlier restore", "could not rename it");
        assertThat(data.pending).isPresent().isEqualTo(accepted);

        data.isLost = true;
        data.whileCreating = () -> data.installation = ActionResult.done();
        assertThat(restore()).isInstanceOf(ActionResult.Done.class);
    }

    @Test
    void the_replay_is_cancelled_when_an_election_lacks_only_the_promise_of_this_node() throws Exception {
        report(NODE_B, true);
        data.whileCreating = () -> {
            report(NODE_B, false);
            report(NODE_C, true);
            replay();
        };

        assertThat(restore().toString()).contains("cancelled because an election can now succeed");
        assertThat(log.applied().state().systemIdentifier()).contains(SYSTEM_IDENTIFIER);
    }

    @Test
    void the_replay_continues_if_it_has_changed_the_data_that_the_election_needs() throws Exception {
        report(NODE_B, true);
        data.isInPlace = true;
        data.whileCreating = () -> {
            report(NODE_B, false);
            report(NODE_C, true);
            replay();
        };

        assertThat(restore()).isInstanceOf(ActionResult.Done.class);
    }

    @Test
    void the_replay_continues_if_the_same_nodes_have_already_failed_after_an_election() throws Exception {
        electTheLastPrimary();
        apply(new ClusterCommand.ExpireLease(NEXT, 0));
        report(NODE_A, false);
        report(NODE_B, true);
        report(NODE_C, true);
        data.whileCreating = () -> {
            report(NODE_B, false);
            replay();
        };

        assertThat(restore()).isInstanceOf(ActionResult.Done.class);
    }

    @Test
    void the_replay_is_cancelled_when_a_promoted_node_waits_for_a_standby() throws Exception {
        data.whileCreating = () -> {
            Timeline timeline = new Timeline(3);
            report(NODE_A, false);
            electTheLastPrimary();
            apply(new ClusterCommand.RenewLease(NODE_A, NEXT, Optional.empty(), Optional.empty()));
            apply(new ClusterCommand.ReserveTimeline(NODE_A, NEXT, timeline));
            apply(new ClusterCommand.ReportPromoted(
                    NODE_A,
                    NEXT,
                    timeline,
                    ClusterStates.TIMELINE,
                    position("0/9000000").lsn()));
            replay();
        };

        assertThat(restore().toString()).contains("cancelled because " + NODE_A + " has been promoted");
    }

    private final class Data implements OfflineRestore {
        final CompletableFuture<Optional<Long>> installedIn = new CompletableFuture<>();
        final CompletableFuture<Void> discarded = new CompletableFuture<>();
        /** Completes when the agent has read the record for the second time, and so has finished one examination. */
        final CompletableFuture<Void> examined = new CompletableFuture<>();

        volatile Optional<PendingRestore> pending = Optional.empty();
        Runnable whileCreating = () -> {};
        volatile ActionResult<Void> installation = ActionResult.done();
        long system = NEXT_SYSTEM;
        boolean isLost;
        boolean isInPlace;
        private int reads;

        @Override
        public boolean isLost(PendingRestore data) {
            return isLost;
        }

        @Override
        public boolean isInPlace(Replacement order) {
            return isInPlace;
        }

        @Override
        public ActionResult<Findings> prepare(
                Replacement order, long clusterSystem, boolean isDryRun, Consumer<String> phases) {
            return ActionResult.done(Findings.NONE);
        }

        @Override
        public ActionResult<NewSystem> create(Replacement order, long clusterSystem, Findings prepared) {
            whileCreating.run();
            return ActionResult.done(new NewSystem(clusterSystem, system, 18, Optional.empty()));
        }

        @Override
        public ActionResult<Void> markProposed(long system, Epoch epoch) {
            pending = Optional.of(new PendingRestore(DIRECTORY, system, epoch));
            return ActionResult.done();
        }

        @Override
        public ActionResult<Optional<PendingRestore>> pending() {
            if (++reads == 2) {
                examined.complete(null);
            }
            return ActionResult.done(pending);
        }

        @Override
        public boolean isInstalled(PendingRestore data) {
            return installedIn.isDone();
        }

        @Override
        public ActionResult<Void> install() {
            if (installation instanceof ActionResult.Failed<Void>) {
                return installation;
            }
            pending = Optional.empty();
            installedIn.complete(log.applied().state().systemIdentifier());
            return ActionResult.done();
        }

        @Override
        public ActionResult<Void> discard() {
            pending = Optional.empty();
            discarded.complete(null);
            return ActionResult.done();
        }
    }
}
