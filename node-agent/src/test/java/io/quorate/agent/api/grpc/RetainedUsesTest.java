package io.quorate.agent.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.rejoin.RetainedEntry;
import io.quorate.agent.postgres.rejoin.RetainedEntry.Reason;
import io.quorate.consensus.model.DatabaseReplacement;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RetainedUsesTest {
    private static final NodeId SELF = new NodeId("n1");

    private static DatabaseReplacement replaced(long before, long after, int version) {
        return new DatabaseReplacement(SELF, new Epoch(1), before, after, version, "alice");
    }

    private static List<String> uses(long system, Reason reason, DatabaseReplacement... history) {
        RetainedEntry entry = new RetainedEntry(
                "name",
                Path.of("name"),
                reason,
                Instant.EPOCH,
                Optional.of(system),
                reason != Reason.CLONE,
                Optional.empty(),
                false);
        return RetainedUses.of(entry, Optional.of(15), SELF, List.of(history));
    }

    @Test
    void the_data_before_a_restore_or_an_upgrade_names_the_command_that_returns_to_it() {
        assertThat(uses(1, Reason.RESTORE, replaced(1, 2, 15))).containsExactly("restore --undo");
        assertThat(uses(1, Reason.REPLACEMENT, replaced(1, 2, 17))).containsExactly("upgrade-server --back");
    }

    @Test
    void the_data_before_an_earlier_restore_is_still_needed() {
        assertThat(uses(1, Reason.RESTORE, replaced(1, 2, 15), replaced(2, 3, 15)))
                .singleElement()
                .asString()
                .startsWith("restore --undo, once");
    }

    @Test
    void the_data_that_an_undo_replaced_can_be_returned_to() {
        assertThat(uses(2, Reason.REPLACEMENT, replaced(1, 2, 15), replaced(2, 1, 15)))
                .containsExactly("restore --redo");
        assertThat(uses(2, Reason.REPLACEMENT, replaced(1, 2, 17), replaced(2, 1, 15)))
                .containsExactly("upgrade-server --back");
    }

    @Test
    void the_copy_of_a_standby_is_not_needed_for_an_undo() {
        assertThat(uses(1, Reason.CLONE, replaced(1, 2, 15))).containsExactly("reading old rows");
    }
}
