package io.quorate.agent.observation;

import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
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
        Optional<Remark> cause,
        List<Remark> problems,
        List<Remark> notes,
        boolean restartWaits,
        BackupReport backups,
        Optional<HealthReport> health) {
    public static final Remarks NONE = of(List.of());

    public Remarks {
        problems = List.copyOf(problems);
        notes = List.copyOf(notes);
    }

    /** Creates remarks without a health report. */
    public Remarks(
            Optional<Remark> cause,
            List<Remark> problems,
            List<Remark> notes,
            boolean restartWaits,
            BackupReport backups) {
        this(cause, problems, notes, restartWaits, backups, Optional.empty());
    }

    /** Of a node that has nothing to say of backups. */
    public Remarks(Optional<Remark> cause, List<Remark> problems, List<Remark> notes, boolean restartWaits) {
        this(cause, problems, notes, restartWaits, BackupReport.NONE);
    }

    public static Remarks of(List<Remark> problems) {
        return new Remarks(Optional.empty(), problems, List.of(), false);
    }

    /** The same with one problem more. */
    public Remarks and(Remark problem) {
        return new Remarks(
                cause,
                Stream.concat(problems.stream(), Stream.of(problem)).toList(),
                notes,
                restartWaits,
                backups,
                health);
    }

    /** Returns the same remarks with one more note. */
    public Remarks andNote(Remark note) {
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
        Stream<Remark> others = problems.stream()
                .filter(problem -> report.issues().stream()
                        .noneMatch(issue -> issue.equals(issue.condition().issue(problem.text()))));
        List<Remark> all = Stream.concat(report.issues().stream().map(HealthIssue::remark), others)
                .toList();
        return new Remarks(cause, all, notes, restartWaits, backups, Optional.of(report));
    }

    /** Returns the note about the progress of the long operation that is running. */
    public Optional<String> progress() {
        return notes.stream()
                .filter(note -> note.code() == ProblemCode.OPERATION_IN_PROGRESS)
                .map(Remark::text)
                .findFirst();
    }

    /** All in one list, as agents tell it that know nothing else. */
    public List<Remark> all() {
        return Stream.of(cause.stream(), problems.stream(), notes.stream())
                .flatMap(texts -> texts)
                .toList();
    }
}
