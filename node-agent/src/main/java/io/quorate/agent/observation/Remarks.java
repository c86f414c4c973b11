package io.quorate.agent.observation;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a node tells people of itself. Nothing is decided by it.
 *
 * @param cause why its server does not come up or does not stream, or its last operation failed
 * @param problems what else is wrong, in sentences
 * @param notes what harms nobody
 * @param restartWaits settings take effect with the server's next start
 */
public record Remarks(
        Optional<String> cause, List<String> problems, List<String> notes, boolean restartWaits, BackupReport backups) {
    public static final Remarks NONE = of(List.of());

    /** Marks a note that reports the progress of a long operation, as in "checkpoint in progress for 12 s: 180 MB written". */
    public static final String IN_PROGRESS = " in progress for ";

    /** Begins the note of a node whose server is late but makes progress. A switchover to such a node is postponed. */
    public static final String SLOW = "PostgreSQL is slow: ";

    /** Begins the note of a node that is not protected from load. */
    public static final String UNPROTECTED = "the agent is not protected from PostgreSQL's CPU load";

    public Remarks {
        problems = List.copyOf(problems);
        notes = List.copyOf(notes);
    }

    /** Of a node that has nothing to say of backups. */
    public Remarks(Optional<String> cause, List<String> problems, List<String> notes, boolean restartWaits) {
        this(cause, problems, notes, restartWaits, BackupReport.NONE);
    }

    public static Remarks of(List<String> problems) {
        return new Remarks(Optional.empty(), problems, List.of(), false);
    }

    /** The same with one problem more. */
    public Remarks and(String problem) {
        return new Remarks(
                cause, Stream.concat(problems.stream(), Stream.of(problem)).toList(), notes, restartWaits, backups);
    }

    /** Returns the same remarks with one more note. */
    public Remarks andNote(String note) {
        return new Remarks(
                cause, problems, Stream.concat(notes.stream(), Stream.of(note)).toList(), restartWaits, backups);
    }

    /** Returns the note about the progress of the long operation that is running. */
    public Optional<String> progress() {
        return notes.stream().filter(note -> note.contains(IN_PROGRESS)).findFirst();
    }

    /** All in one list, as agents tell it that know nothing else. */
    public List<String> all() {
        return Stream.of(cause.stream(), problems.stream(), notes.stream())
                .flatMap(texts -> texts)
                .toList();
    }
}
