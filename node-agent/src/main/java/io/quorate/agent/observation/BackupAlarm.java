package io.quorate.agent.observation;

import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The possible problems with the WAL archive, backups and dumps. Programs identify each by its lower-case name. */
public enum BackupAlarm {
    ARCHIVE_STUCK("the WAL archive takes nothing"),
    REPOSITORY_FULL("the repository of backups has too little room"),
    BACKUP_FAILED("no backup can be made"),
    BACKUP_OVERDUE("the last backup is older than its schedule"),
    PROOF_FAILED("the newest backup did not pass its proof"),
    PROOF_OVERDUE("the last proof of a backup is older than its schedule"),
    DUMP_FAILED("the databases cannot be dumped"),
    DUMP_OVERDUE("the last complete dump is older than its schedule"),
    BACKUP_DAMAGED("the newest backup is damaged"),
    BACKUP_INCOMPLETE("files of older backups are missing from the repository"),
    BACKUP_MISSING("the current data have no backup"),
    BACKUP_IN_FUTURE("a backup is dated in the future"),
    ARCHIVING_OFF("WAL is not archived"),
    ARCHIVE_GAP("WAL is missing from the archive"),
    PAST_ARCHIVE_GAP("WAL between older backups is missing from the archive"),
    REPOSITORY_UNAVAILABLE("the backup repository is unavailable"),
    REPOSITORY_DIFFERS("this node does not see the primary's backup repository"),
    REPOSITORY_OUTDATED("the backup repository has lost its newest backup");

    /** Matches backup labels and the paths of relation files, which consist of timestamps and OIDs. */
    private static final Pattern PUBLIC_VALUE = Pattern.compile("(?<![\\w/.-])(?:\\d{8}-\\d{6}F(?:_\\d{8}-\\d{6}[DI])?"
            + "|(?:base|global|pg_tblspc)(?:/(?:PG_\\d+_)?\\d+)+(?:_fsm|_vm|_init)?(?:\\.\\d+)?)");

    private final String summary;

    BackupAlarm(String summary) {
        this.summary = summary;
    }

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the problem text that a node reports for this alarm. */
    public String problem(String detail) {
        return summary + ": " + detail;
    }

    /** Returns the problem under the {@link ProblemCode} of the same name. */
    public Remark remark(String detail) {
        Remark remark = ProblemCode.valueOf(name()).remark(problem(detail));
        return this == BACKUP_DAMAGED
                ? remark.withPublicValue(PUBLIC_VALUE
                        .matcher(detail)
                        .results()
                        .map(MatchResult::group)
                        .collect(Collectors.joining(", ")))
                : remark;
    }
}
