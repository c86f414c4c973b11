package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.DurableFiles;
import io.quorate.agent.os.StateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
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
    private final Path incarnation;

    /**
     * Reveals the loss of the marker. This file names the operation and the incarnation record of the data that it changes.
     * Earlier versions do not delete it, but they replace or remove that record when they finish, which voids the file.
     */
    private final Path affected;

    private final DurableFiles writer;
    private final Hook hook;
    private volatile Optional<String> resumeState;

    public UnfinishedRejoin(ServerFiles files, DurableFiles writer, Hook hook) {
        this.marker = files.unfinished();
        this.incarnation = files.incarnation();
        this.affected = files.state().resolve("unfinished.incarnation");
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
                ? operationOnThisIncarnation()
                : Optional.of(StateFile.text(marker, StandardCharsets.UTF_8)
                        .orElse("")
                        .lines()
                        .findFirst()
                        .orElse(""));
    }

    private Optional<String> operationOnThisIncarnation() throws IOException {
        List<String> lines = textOf(affected).lines().toList();
        return lines.size() == 2 && lines.get(1).equals(textOf(incarnation).strip())
                ? Optional.of(lines.get(0))
                : Optional.empty();
    }

    private static String textOf(Path file) throws IOException {
        try {
            return StateFile.ignoreIfDamaged(file, StandardCharsets.UTF_8, Optional::of)
                    .orElse("");
        } catch (NoSuchFileException justDeleted) {
            return "";
        }
    }

    public boolean isUnderWay() {
        try {
            return Files.exists(marker) || operationOnThisIncarnation().isPresent();
        } catch (IOException unknown) {
            return Files.exists(affected);
        }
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
        boolean isRepeated = isUnderWay() && textOf(affected).startsWith(operation + "\n");
        try {
            writer.write(
                    marker, operation + "\n" + state.map(line -> line + "\n").orElse(""));
            resumeState = state;
        } catch (IOException e) {
            resumeState = Optional.empty();
            throw e;
        }
        // An earlier attempt may already have recorded the incarnation of the finished data.
        if (!isRepeated) {
            writer.write(affected, operation + "\n" + textOf(incarnation));
        }
    }

    public void reached(Boundary boundary) throws InterruptedException {
        hook.reached(boundary);
    }

    /** Removes the marker. Must be called after the last change to the data directory. */
    public void end() throws IOException {
        resumeState = Optional.empty();
        writer.delete(affected);
        writer.delete(marker);
    }
}
