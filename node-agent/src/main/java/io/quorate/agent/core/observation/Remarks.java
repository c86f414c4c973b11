package io.quorate.agent.core.observation;

import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import io.quorate.common.RunningOperation;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The messages that a node reports about itself for operators. No safety rule depends on them.
 *
 * @param cause why its server does not start or stream, or why its last operation failed
 * @param problems descriptions of any other problems
 * @param notes informational messages
 * @param isRestartPending whether parameter changes are pending a server restart
 * @param health the health report; empty for an agent of an earlier version. The text of each issue is also among the
 *     problems
 * @param operations the agent's running operations; empty for an agent of an earlier version
 * @param slots the replication slots or their copies; empty for an agent of an earlier version
 * @param pools the pool controllers that are connected to the agent; empty for an agent of an earlier version
 * @param instance the name that commands on this node need as {@code --instance}; empty for the default service
 */
public record Remarks(
        Optional<Remark> cause,
        List<Remark> problems,
        List<Remark> notes,
        boolean isRestartPending,
        BackupReport backups,
        Optional<HealthReport> health,
        Optional<List<RunningOperation>> operations,
        Optional<SlotReport> slots,
        Optional<ConnectedPools> pools,
        String instance) {
    public static final Remarks NONE = of(List.of());

    public Remarks {
        problems = List.copyOf(problems);
        notes = List.copyOf(notes);
    }

    /** Creates remarks without a list of pools. */
    public Remarks(
            Optional<Remark> cause,
            List<Remark> problems,
            List<Remark> notes,
            boolean isRestartPending,
            BackupReport backups,
            Optional<HealthReport> health,
            Optional<List<RunningOperation>> operations,
            Optional<SlotReport> slots) {
        this(cause, problems, notes, isRestartPending, backups, health, operations, slots, Optional.empty(), "");
    }

    /** Creates remarks without a health report. */
    public Remarks(
            Optional<Remark> cause,
            List<Remark> problems,
            List<Remark> notes,
            boolean isRestartPending,
            BackupReport backups) {
        this(cause, problems, notes, isRestartPending, backups, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Creates remarks without a backup report. */
    public Remarks(Optional<Remark> cause, List<Remark> problems, List<Remark> notes, boolean isRestartPending) {
        this(cause, problems, notes, isRestartPending, BackupReport.NONE);
    }

    public static Remarks of(List<Remark> problems) {
        return new Remarks(Optional.empty(), problems, List.of(), false);
    }

    /** Returns a copy with one more problem. */
    public Remarks and(Remark problem) {
        return new Remarks(
                cause,
                Stream.concat(problems.stream(), Stream.of(problem)).toList(),
                notes,
                isRestartPending,
                backups,
                health,
                operations,
                slots,
                pools,
                instance);
    }

    /** Returns a copy with one more note. */
    public Remarks andNote(Remark note) {
        return new Remarks(
                cause,
                problems,
                Stream.concat(notes.stream(), Stream.of(note)).toList(),
                isRestartPending,
                backups,
                health,
                operations,
                slots,
                pools,
                instance);
    }

    /** Lists the issues as the first problems, where earlier agents and clients show them. An issue replaces the problem that it quotes. */
    Remarks withHealth(HealthReport report) {
        Stream<Remark> others = problems.stream()
                .filter(problem -> report.issues().stream()
                        .noneMatch(issue -> issue.equals(issue.condition().issue(problem.text()))));
        List<Remark> all = Stream.concat(report.issues().stream().map(HealthIssue::remark), others)
                .distinct()
                .toList();
        return new Remarks(
                cause, all, notes, isRestartPending, backups, Optional.of(report), operations, slots, pools, instance);
    }

    Remarks withOperations(List<RunningOperation> running) {
        return new Remarks(
                cause,
                problems,
                notes,
                isRestartPending,
                backups,
                health,
                Optional.of(running),
                slots,
                pools,
                instance);
    }

    public Remarks withSlots(Optional<SlotReport> report) {
        return new Remarks(
                cause, problems, notes, isRestartPending, backups, health, operations, report, pools, instance);
    }

    public Remarks withPools(ConnectedPools connected) {
        return new Remarks(
                cause,
                problems,
                notes,
                isRestartPending,
                backups,
                health,
                operations,
                slots,
                Optional.of(connected),
                instance);
    }

    Remarks withInstance(String name) {
        return new Remarks(cause, problems, notes, isRestartPending, backups, health, operations, slots, pools, name);
    }

    /** Returns whether the node knows of checksum failures or missing relation data. */
    public boolean reportsDamage() {
        return health.filter(report -> report.has(HealthCondition.DATA_DAMAGED)).isPresent();
    }

    /** Returns the note about the progress of the long operation that is running. */
    public Optional<String> progress() {
        return notes.stream()
                .filter(note -> note.code() == ProblemCode.OPERATION_IN_PROGRESS)
                .map(Remark::text)
                .findFirst();
    }

    /** Returns all messages in one list, which is the form that older agents use. */
    public List<Remark> all() {
        return Stream.of(cause.stream(), problems.stream(), notes.stream())
                .flatMap(texts -> texts)
                .toList();
    }
}
