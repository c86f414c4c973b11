package io.quorate.agent.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.FileOwner;
import io.quorate.consensus.model.Epoch;
import io.quorate.consensus.model.PermanentSlot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlotMarksTest {
    private static final Epoch BEFORE = new Epoch(3);
    private static final Epoch NOW = new Epoch(4);
    private static final PermanentSlot BACKUP = new PermanentSlot("backup", "", "");
    private static final PermanentSlot CHANGES = new PermanentSlot("changes", "app", "pgoutput");

    @TempDir
    Path directory;

    private SlotMarks marks;

    @BeforeEach
    void create() {
        marks = new SlotMarks(file(), DurableFiles.ownedBy(FileOwner.of(directory)));
    }

    private Path file() {
        return directory.resolve("slots.txt");
    }

    @Test
    void a_logical_slot_is_invalid_in_a_new_epoch_until_the_promotion_has_taken_it_over() throws IOException {
        marks.markValid("backup", BEFORE);
        marks.markValid("changes", BEFORE);

        marks.takeOver(BEFORE, NOW, List.of(BACKUP, CHANGES));

        assertThat(marks.isInvalid("backup", NOW)).isFalse();
        assertThat(marks.isInvalid("changes", NOW)).isTrue();
        assertThat(marks.isInvalid("changes")).as("it is not dropped").isFalse();
        marks.markValid("changes", NOW);
        assertThat(marks.isInvalid("changes", NOW)).isFalse();
    }

    @Test
    void a_slot_that_is_unknown_or_was_last_valid_in_an_older_epoch_is_lost() throws IOException {
        marks.markValid("backup", new Epoch(2));

        marks.takeOver(BEFORE, NOW, List.of(BACKUP, CHANGES));

        assertThat(marks.isInvalid("backup")).isTrue();
        assertThat(marks.isInvalid("changes")).isTrue();
    }

    @Test
    void a_mark_from_an_earlier_epoch_is_ignored() throws IOException {
        marks.markValid("changes", NOW);

        marks.markInvalid("changes", BEFORE);
        marks.markValid("changes", BEFORE);

        assertThat(Files.readString(file())).isEqualTo("changes 4\n");
        marks.markInvalid("changes", NOW);
        assertThat(marks.isInvalid("changes")).isTrue();
    }
}
