package io.quorate.agent.postgres.slots;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.os.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlotFilesTest {
    private static final int DATABASE = 16_384;

    @TempDir
    private Path data;

    private SlotFiles slots;

    @BeforeEach
    void create() throws IOException {
        slots = new SlotFiles(data, DurableFiles.ofAgent());
        Files.createDirectory(data.resolve("pg_replslot"));
    }

    @Test
    void only_the_physical_slots_of_the_nodes_are_dropped() throws IOException {
        createSlot("quorate_node_b", 0);
        createSlot("quorate_changes", DATABASE);
        createSlot("barman", 0);

        assertThat(slots.dropNodeSlots()).containsExactly("quorate_node_b");

        assertThat(slots.names()).containsExactly("barman", "quorate_changes");
        assertThat(data.resolve("pg_replslot/quorate_node_b.tmp")).isDirectory();
        assertThat(slots.dropNodeSlots()).as("after an interrupted drop").isEmpty();
    }

    /**
     * Writes a slot's state file in the layout of slot.c: 16 header bytes, 64 bytes for the name, and then the database
     * OID.
     */
    private void createSlot(String name, int database) throws IOException {
        Path slot = Files.createDirectory(data.resolve("pg_replslot").resolve(name));
        Files.write(
                slot.resolve("state"),
                ByteBuffer.allocate(200).putInt(80, database).array());
    }
}
