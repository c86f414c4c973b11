package io.quorate.agent.core.observation;

import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The possible problems with the WAL archive, backups and dumps. Programs identify each by its lower-case name. */
public enum BackupAlarm {
    ARCHIVE_STUCK,
    REPOSITORY_FULL,
    BACKUP_FAILED,
    BACKUP_OVERDUE,
    PROOF_FAILED,
    PROOF_OVERDUE,
    DUMP_FAILED,
    DUMP_OVERDUE,
    BACKUP_DAMAGED,
    BACKUP_INCOMPLETE,
    BACKUP_MISSING,
    BACKUP_IN_FUTURE,
    ARCHIVING_OFF,
    ARCHIVE_GAP,
    PAST_ARCHIVE_GAP,
    REPOSITORY_UNAVAILABLE,
    REPOSITORY_DIFFERS,
    REPOSITORY_OUTDATED,
    EXPIRY_HELD;

    /** Matches backup labels and the paths of relation files, which consist of timestamps and OIDs. */
    private static final Pattern PUBLIC_VALUE = Pattern.compile("(?<![\\w/.-])(?:\\d{8}-\\d{6}F(?:_\\d{8}-\\d{6}[DI])?"
            + "|(?:base|global|pg_tblspc)(?:/(?:PG_\\d+_)?\\d+)+(?:_fsm|_vm|_init)?(?:\\.\\d+)?)");

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the problem text that a node reports for this alarm. */
    public String problem(String detail) {
        return code().summary() + ": " + detail;
    }

    /** Returns the problem under the {@link ProblemCode} of the same name. */
    public Remark remark(String detail) {
        Remark remark = code().remark(problem(detail));
        return this == BACKUP_DAMAGED
                ? remark.withPublicValue(PUBLIC_VALUE
                        .matcher(detail)
                        .results()
                        .map(MatchResult::group)
                        .collect(Collectors.joining(", ")))
                : remark;
    }

    private ProblemCode code() {
        return ProblemCode.valueOf(name());
    }
}
