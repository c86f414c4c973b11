package io.quorate.agent.postgres.datadir;

import io.quorate.agent.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Says durably that an initdb or a rewind is under way, or that a clone takes its place: while its marker exists, the data directory is never
 * started. It lies outside the data directory, which these operations replace.
 */
public final class UnfinishedRejoin {
    /** The moments between two steps of an initdb, a clone or a rewind at which an agent may be lost, in their order. */
    public enum Boundary {
        /** What would be discarded has been kept aside, and a clone is whole; the data directory has not been changed. */
        BEFORE_MARKER,
        MARKER_SET,
        /** initdb or pg_rewind has ended. */
        PROGRAM_ENDED,
        FENCE_RESTORED,
        /** The old data directory is out of the way, and no other is in its place. */
        MOVED_ASIDE,
        MOVED_INTO_PLACE,
        /** A rewound directory has replayed what makes it of one piece; its server runs. */
        CONSISTENT,
        INCARNATION_WRITTEN
    }

    /** Is told each boundary that an operation has reached; tests let the agent end there. Called on the thread of the operation. */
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

    /** An unreadable marker has no state, so the data directory is cloned. */
    private static Optional<String> readResumeState(Path marker) {
        try {
            return Files.readString(marker).lines().skip(1).findFirst();
        } catch (IOException absentOrUnreadable) {
            return Optional.empty();
        }
    }

    /** Returns what the unfinished operation has recorded in order to be resumed. Does not access the disk. */
    public Optional<String> resumeState() {
        return resumeState;
    }

    /** The operation that has not ended; empty when none. */
    public Optional<String> operation() throws IOException {
        return Files.exists(marker)
                ? Optional.of(Files.readString(marker).lines().findFirst().orElse(""))
                : Optional.empty();
    }

    public boolean isUnderWay() {
        return Files.exists(marker);
    }

    /** Before the first change. */
    public void begin(String operation) throws IOException, InterruptedException {
        begin(operation, Optional.empty());
    }

    /** Sets the marker before the first change, with one line from which the operation can be resumed. */
    public void begin(String operation, Optional<String> state) throws IOException, InterruptedException {
        record(operation, state);
        reached(Boundary.MARKER_SET);
    }

    /** Replaces the content of the marker, atomically and durably. After a failure it is unknown what the file holds, so nothing is resumed. */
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

    /** After the last change. */
    public void end() throws IOException {
        resumeState = Optional.empty();
        writer.delete(marker);
    }
}
