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
 * @param health empty from an agent of an earlier version; the text of each issue is also among the problems
 */
public record Remarks(
        Optional<String> cause,
        List<String> problems,
        List<String> notes,
        boolean restartWaits,
        BackupReport backups,
        Optional<HealthReport> health) {
    public static final Remarks NONE = of(List.of());

    /** Marks a note that reports the progress of a long operation, as in "checkpoint in progress for 12 s: 180 MB written". */
    public static final String IN_PROGRESS = " in progress for ";

    /** Begins the note of a node whose server is late but makes progress. A switchover to such a node is postponed. */
    public static final String SLOW = "PostgreSQL is slow: ";

    /** Begins the note of a node that is not protected from load. */
    public static final String UNPROTECTED = "the agent is not protected from PostgreSQL's CPU load";

    /** Begins the note about a database that is left out of dumps because it does not accept connections. */
    public static final String NOT_DUMPED = "the newest dump omits ";

    /** Begins the note about a repository host on which the agent cannot start backups. */
    public static final String EXTERNAL_BACKUPS = "backups are started and expired on repository host ";

    public Remarks {
        problems = List.copyOf(problems);
        notes = List.copyOf(notes);
    }

    /** Creates remarks without a health report. */
    public Remarks(
            Optional<String> cause,
            List<String> problems,
            List<String> notes,
            boolean restartWaits,
            BackupReport backups) {
        this(cause, problems, notes, restartWaits, backups, Optional.empty());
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
                cause,
                Stream.concat(problems.stream(), Stream.of(problem)).toList(),
                notes,
                restartWaits,
                backups,
                health);
    }

    /** Returns the same remarks with one more note. */
    public Remarks andNote(String note) {
        return new Remarks(
                cause,
                problems,
                Stream.concat(notes.stream(), Stream.of(note)).toList(),
                restartWaits,
                backups,
                health);
    }

    /** Lists the issues as the first problems, where earlier agents and clients show them. An issue replaces the problem that it quotes. */
    Remarks withHealth(HealthReport report) {
        Stream<String> others = problems.stream()
                .filter(text -> report.issues().stream()
                        .noneMatch(issue -> issue.equals(issue.condition().issue(text))));
        List<String> all = Stream.concat(report.issues().stream().map(HealthIssue::text), others)
                .toList();
        return new Remarks(cause, all, notes, restartWaits, backups, Optional.of(report));
    }

    /** Returns the health issue that has this text among the problems. */
    public Optional<HealthIssue> issueOf(String problem) {
        return health.stream()
                .flatMap(report -> report.issues().stream())
                .filter(issue -> issue.text().equals(problem))
                .findFirst();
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
