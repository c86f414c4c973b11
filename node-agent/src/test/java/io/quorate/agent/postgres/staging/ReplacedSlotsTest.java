package io.quorate.agent.postgres.staging;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.ServerContexts;
import io.quorate.agent.postgres.datadir.SlotMarks;
import io.quorate.agent.postgres.datadir.Staging;
import io.quorate.consensus.model.ClusterState;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a replacement of the data does to the logical slots, although it does not begin a new epoch. */
class ReplacedSlotsTest {
    private static final int LOGICAL = 16_384;
    private static final int PLACEHOLDER = 0;

    private final ClusterState state = TestCluster.healthy().state();

    @TempDir
    private Path root;

    private ServerContext context;

    @BeforeEach
    void createContext() throws IOException {
        context = ServerContexts.below(root);
    }

    @Test
    void a_slot_that_the_new_data_lacks_does_not_count_as_dropped_by_its_user() throws IOException {
        Epoch epoch = state.lastEpoch();
        SlotMarks seen = new SlotMarks(context.files().seenSlots(), context.writer());
        for (String name : List.of("in_use", "lost_earlier", "just_dropped")) {
            seen.markValid(name, epoch);
        }
        createSlot(context.files().data(), "in_use", LOGICAL);
        createSlot(context.files().data(), "lost_earlier", PLACEHOLDER);
        createSlot(context.files().data(), "barman", PLACEHOLDER);

        new ReplacementDirectories(context, Staging.RESTORE).moveOld();

        assertThat(seen.slots()).containsExactly("in_use", "just_dropped", "lost_earlier");
        assertThat(seen.isValid("in_use", epoch)).isFalse();
        assertThat(seen.isValid("lost_earlier", epoch)).isFalse();
        assertThat(seen.isValid("just_dropped", epoch)).isTrue();
    }

    @Test
    void an_undo_keeps_a_slot_whose_consumer_was_blocked_since_the_restore() throws IOException {
        Path retained = root.resolve("retained");
        createSlot(retained, "blocked", LOGICAL);
        createSlot(retained, "created_again", LOGICAL);
        createSlot(retained, "used_and_dropped", LOGICAL);
        createSlot(context.files().data(), "blocked", PLACEHOLDER);
        createSlot(context.files().data(), "created_again", LOGICAL);

        recordRestoreIn(state.lastEpoch());
        assertThat(new RetainedData(context, retained).outdatedSlots())
                .containsExactly("created_again", "used_and_dropped");

        recordRestoreIn(new Epoch(state.lastEpoch().number() + 1));
        assertThat(new RetainedData(context, retained).outdatedSlots())
                .as("another epoch may have lost a slot that was created again")
                .containsExactly("blocked", "created_again", "used_and_dropped");
    }

    private void recordRestoreIn(Epoch epoch) {
        DatabaseReplacement restore = new DatabaseReplacement(context.settings().node(), epoch, 1, 2, 17, "anna");
        context.cluster().set(state.change().replacements(List.of(restore)).build());
    }

    private static void createSlot(Path data, String name, int database) throws IOException {
        Path slot = Files.createDirectories(data.resolve("pg_replslot").resolve(name));
        Files.writeString(data.resolve("PG_VERSION"), "17\n");
        Files.write(
                slot.resolve("state"),
                ByteBuffer.allocate(200).putInt(80, database).array());
    }
}
