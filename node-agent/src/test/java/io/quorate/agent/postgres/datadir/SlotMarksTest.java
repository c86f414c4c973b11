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
    void a_logical_slot_is_not_sound_in_a_new_epoch_before_the_promotion_has_seen_to_it() throws IOException {
        marks.sound("backup", BEFORE);
        marks.sound("changes", BEFORE);

        marks.succeed(BEFORE, NOW, List.of(BACKUP, CHANGES));

        assertThat(marks.isUnsound("backup", NOW)).isFalse();
        assertThat(marks.isUnsound("changes", NOW)).isTrue();
        assertThat(marks.isUnsound("changes")).as("it is not dropped").isFalse();
        marks.sound("changes", NOW);
        assertThat(marks.isUnsound("changes", NOW)).isFalse();
    }

    @Test
    void what_was_sound_before_the_last_primary_only_or_is_not_known_was_lost_with_it() throws IOException {
        marks.sound("backup", new Epoch(2));

        marks.succeed(BEFORE, NOW, List.of(BACKUP, CHANGES));

        assertThat(marks.isUnsound("backup")).isTrue();
        assertThat(marks.isUnsound("changes")).isTrue();
    }

    @Test
    void what_was_seen_of_an_earlier_primary_comes_too_late() throws IOException {
        marks.sound("changes", NOW);

        marks.unsound("changes", BEFORE);
        marks.sound("changes", BEFORE);

        assertThat(Files.readString(file())).isEqualTo("changes 4\n");
        marks.unsound("changes", NOW);
        assertThat(marks.isUnsound("changes")).isTrue();
    }
}
