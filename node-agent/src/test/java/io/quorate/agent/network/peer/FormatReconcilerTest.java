package io.quorate.agent.network.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.events.Note;
import io.quorate.consensus.command.ClusterCommand.UseFormat;
import io.quorate.consensus.log.LogStorage;
import io.quorate.consensus.log.ProposalOutcome;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.ClusterStates;
import io.quorate.consensus.model.Member;
import io.quorate.consensus.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Runs on node-a of a cluster whose agents all support the latest Raft log format. */
public class FormatReconcilerTest {
    private static final int FIRST = ClusterState.FIRST_FORMAT_VERSION;
    private static final int LATEST = ClusterState.FORMAT_VERSION;

    private final ClusterState state = ClusterStates.quorum(ClusterStates.healthy());
    private final StatusBoard board = new StatusBoard(System::nanoTime);
    private final Storage storage = new Storage();
    private final List<Note> notes = new ArrayList<>();
    private final ScriptedLog log = new ScriptedLog()
            .answering(command -> new ProposalOutcome.Applied(7))
            .state(state);
    private final FormatReconciler task = new FormatReconciler(log, storage, board, notes::add, false);

    private long sequence;

    private static final class Storage implements LogStorage {
        private int format = FIRST;

        @Override
        public int format() {
            return format;
        }

        @Override
        public void storeInFormat(int version) {
            format = version;
        }
    }

    private void allMembersStore(int format) {
        sequence++;
        for (NodeId node : state.members().keySet()) {
            board.put(StatusBuilder.standby(node.name(), "node-a")
                    .sequence(sequence)
                    .formats(LATEST, format)
                    .build());
        }
    }

    @Test
    void stores_the_local_log_in_the_format_that_all_members_support() {
        allMembersStore(FIRST);

        task.reconcile();

        assertThat(storage.format).isEqualTo(LATEST);
        assertThat(log.proposed()).isEmpty();
    }

    @Test
    void the_coordinator_enables_the_format_that_all_members_store_and_records_an_event() {
        allMembersStore(LATEST);
        task.reconcile();
        assertThat(log.proposed()).isEmpty();

        log.leading(ClusterStates.NODE_A);
        task.reconcile();

        assertThat(log.proposed()).containsExactly(new UseFormat(LATEST));
        assertThat(notes)
                .singleElement()
                .satisfies(note -> assertThat(note.what()).contains("format " + LATEST));
    }

    @Test
    void a_removed_member_that_still_votes_blocks_the_new_format() {
        allMembersStore(LATEST);
        log.leading(ClusterStates.NODE_A);
        Member left = ClusterStates.data(new NodeId("node-d")).withRaftIncarnation(4);

        log.addVoter(left).state(state.change().departed(List.of(left)).build());
        task.reconcile();
        assertThat(log.proposed()).isEmpty();

        log.removeVoter(left);
        task.reconcile();
        assertThat(log.proposed()).containsExactly(new UseFormat(LATEST));
    }

    @Test
    void a_member_that_rejoined_after_a_recovery_with_its_old_identity_blocks_nothing() {
        allMembersStore(LATEST);
        log.leading(ClusterStates.NODE_A);
        Member lost = Objects.requireNonNull(state.members().get(ClusterStates.NODE_C));

        log.state(state.change().departed(List.of(lost)).build());
        task.reconcile();

        assertThat(log.proposed()).containsExactly(new UseFormat(LATEST));
    }

    @Test
    void nothing_is_done_before_there_is_a_cluster_or_when_it_uses_the_latest_format() {
        allMembersStore(LATEST);
        log.leading(ClusterStates.NODE_A);

        log.state(ClusterState.EMPTY);
        task.reconcile();
        log.state(state.change().formatVersion(LATEST).build());
        task.reconcile();

        assertThat(log.proposed()).isEmpty();
    }

    @Test
    void a_new_cluster_is_marked_only_in_a_command_that_all_members_can_read() {
        FormatReconciler creator = new FormatReconciler(log, storage, board, notes::add, true);
        log.leading(ClusterStates.NODE_A);

        allMembersStore(12);
        creator.reconcile();
        allMembersStore(13);
        creator.reconcile();

        assertThat(log.proposed()).containsExactly(new UseFormat(12, false), new UseFormat(13, true));
    }
}
