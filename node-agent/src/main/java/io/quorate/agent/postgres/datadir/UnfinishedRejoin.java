package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Manages a durable marker that shows that an initdb, a rewind or the installation of a clone is in progress. While the
 * marker exists, no server is started on the data directory. The marker is stored outside the data directory, because
 * these operations replace it.
 */
public final class UnfinishedRejoin {
    /**
     * The points between the steps of an initdb, a clone or a rewind at which the agent may crash, in execution order.
     */
    public enum Boundary {
        /**
         * Data that would be discarded has been retained, and a clone is complete. The data directory has not been
         * changed yet.
         */
        BEFORE_MARKER,
        MARKER_SET,
        /** initdb or pg_rewind has exited. */
        PROGRAM_ENDED,
        FENCE_RESTORED,
        /** The old data directory has been moved away, and the new one has not been moved into its path yet. */
        MOVED_ASIDE,
        MOVED_INTO_PLACE,
        /** The rewound data directory has replayed enough WAL to be consistent, and its server is running. */
        CONSISTENT,
        INCARNATION_WRITTEN
    }

    /**
     * Receives each boundary that an operation reaches, on the thread of the operation. Tests use it to crash the agent
     * at that point.
     */
    @FunctionalInterface
    public interface Hook {
        Hook NONE = boundary -> {};

        void reached(Boundary boundary) throws InterruptedException;
    }

    private final Path marker;
    private final DurableFiles writer;
    private final Hook hook;
    private volatile Optional<String> resumeState;

    public UnfinishedRejoin(ServerFiles files, DurableFiles writer, Hook hook) {
        this.marker = files.unfinished();
        this.writer = writer;
        this.hook = hook;
        this.resumeState = readResumeState(marker);
    }

    /** Reads the resume state from the marker. An unreadable marker has no state, so the data directory is cloned. */
    private static Optional<String> readResumeState(Path marker) {
        try {
            return StateFile.text(marker, StandardCharsets.UTF_8)
                    .orElse("")
                    .lines()
                    .skip(1)
                    .findFirst();
        } catch (IOException absentOrUnreadable) {
            return Optional.empty();
        }
    }

    /** Returns what the unfinished operation has recorded in order to be resumed. Does not access the disk. */
    public Optional<String> resumeState() {
        return resumeState;
    }

    /** Returns the name of the unfinished operation, or empty if there is none. */
    public Optional<String> operation() throws IOException {
        return Files.notExists(marker)
                ? Optional.empty()
                : Optional.of(StateFile.text(marker, StandardCharsets.UTF_8)
                        .orElse("")
                        .lines()
                        .findFirst()
                        .orElse(""));
    }

    public boolean isUnderWay() {
        return Files.exists(marker);
    }

    /** Sets the marker. Must be called before the first change to the data directory. */
    public void begin(String operation) throws IOException, InterruptedException {
        begin(operation, Optional.empty());
    }

    /** Sets the marker before the first change, with one line from which the operation can be resumed. */
    public void begin(String operation, Optional<String> state) throws IOException, InterruptedException {
        record(operation, state);
        reached(Boundary.MARKER_SET);
    }

    /**
     * Replaces the content of the marker, atomically and durably. After a failure the content of the file is unknown,
     * so nothing is resumed.
     */
    public void record(String operation, Optional<String> state) throws IOException {
        try {
            writer.write(
                    marker, operation + "\n" + state.map(line -> line + "\n").orElse(""));
            resumeState = state;
        } catch (IOException e) {
            resumeState = Optional.empty();
            throw e;
        }
    }

    public void reached(Boundary boundary) throws InterruptedException {
        hook.reached(boundary);
    }

    /** Removes the marker. Must be called after the last change to the data directory. */
    public void end() throws IOException {
        resumeState = Optional.empty();
        writer.delete(marker);
    }
}
