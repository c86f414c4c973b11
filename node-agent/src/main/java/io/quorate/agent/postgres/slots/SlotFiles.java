package io.quorate.agent.postgres.slots;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.postgres.session.UpstreamConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The replication slots of a stopped server: directories in {@code pg_replslot}. */
public final class SlotFiles {
    /** PostgreSQL removes what is named so when it starts (slot.c, StartupReplicationSlots). */
    private static final String GOING = ".tmp";

    /** In a slot's state behind four numbers and the name, in all versions. A physical slot belongs to no database. */
    private static final int DATABASE_AT = 80;

    private final Path directory;
    private final DurableFiles writer;

    public SlotFiles(Path dataDirectory, DurableFiles writer) {
        this.directory = dataDirectory.resolve("pg_replslot");
        this.writer = writer;
    }

    /** In the order of their names. */
    public List<String> names() throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(name -> !name.endsWith(GOING))
                    .sorted()
                    .toList();
        }
    }

    /** Drops those by which the nodes keep WAL for each other, and returns their names. */
    public List<String> dropNodes() throws IOException {
        List<String> dropped = new ArrayList<>();
        for (String name : names()) {
            if (UpstreamConfig.isOurSlot(name) && isPhysical(name)) {
                writer.rename(directory.resolve(name), directory.resolve(name + GOING));
                dropped.add(name);
            }
        }
        return dropped;
    }

    /** False for one that is damaged: PostgreSQL tells more at its start. */
    private boolean isPhysical(String name) throws IOException {
        Path file = directory.resolve(name).resolve("state");
        byte[] state = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
        return state.length >= DATABASE_AT + Integer.BYTES
                && ByteBuffer.wrap(state).getInt(DATABASE_AT) == 0;
    }
}
