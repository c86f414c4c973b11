package io.quorate.agent.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.events.Note;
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
public class FormatKeeperTest {
    private static final int FIRST = ClusterState.FIRST_FORMAT_VERSION;
    private static final int LATEST = ClusterState.FORMAT_VERSION;

    private final ClusterState state = ClusterStates.quorum(ClusterStates.healthy());
    private final StatusBoard board = new StatusBoard(System::nanoTime);
    private final Storage storage = new Storage();
    private final List<Note> notes = new ArrayList<>();
    private final ScriptedLog log = new ScriptedLog()
            .answering(command -> new ProposalOutcome.Applied(7))
            .state(state);
    private final FormatKeeper keeper = new FormatKeeper(log, storage, board, notes::add);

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

    private void everybodyStores(int format) {
        sequence++;
        for (NodeId node : state.members().keySet()) {
            board.put(StatusBuilder.standby(node.name(), "node-a")
                    .sequence(sequence)
                    .formats(LATEST, format)
                    .build());
        }
    }

    @Test
    void the_own_log_is_stored_in_the_format_that_all_know() {
        everybodyStores(FIRST);

        keeper.look();

        assertThat(storage.format).isEqualTo(LATEST);
        assertThat(log.proposed()).isEmpty();
    }

    @Test
    void the_coordinator_has_the_cluster_use_what_everybody_stores_and_tells_it() {
        everybodyStores(LATEST);
        keeper.look();
        assertThat(log.proposed()).isEmpty();

        log.leading(ClusterStates.NODE_A);
        keeper.look();

        assertThat(log.proposed()).containsExactly(new UseFormat(LATEST));
        assertThat(notes)
                .singleElement()
                .satisfies(note -> assertThat(note.what()).contains("format " + LATEST));
    }

    @Test
    void who_was_taken_out_of_the_cluster_and_still_votes_may_not_know_the_format_and_holds_it_up() {
        everybodyStores(LATEST);
        log.leading(ClusterStates.NODE_A);
        Member left = ClusterStates.data(new NodeId("node-d")).withRaftIncarnation(4);

        log.votes(left).state(state.change().departed(List.of(left)).build());
        keeper.look();
        assertThat(log.proposed()).isEmpty();

        log.votesNoMore(left);
        keeper.look();
        assertThat(log.proposed()).containsExactly(new UseFormat(LATEST));
    }

    @Test
    void a_member_that_has_come_back_after_a_recovery_under_its_earlier_identity_holds_nothing_up() {
        everybodyStores(LATEST);
        log.leading(ClusterStates.NODE_A);
        Member lost = Objects.requireNonNull(state.members().get(ClusterStates.NODE_C));

        log.state(state.change().departed(List.of(lost)).build());
        keeper.look();

        assertThat(log.proposed()).containsExactly(new UseFormat(LATEST));
    }

    @Test
    void nothing_is_done_before_there_is_a_cluster_or_when_it_uses_the_latest_format() {
        everybodyStores(LATEST);
        log.leading(ClusterStates.NODE_A);

        log.state(ClusterState.EMPTY);
        keeper.look();
        log.state(state.change().formatVersion(LATEST).build());
        keeper.look();

        assertThat(log.proposed()).isEmpty();
    }
}
