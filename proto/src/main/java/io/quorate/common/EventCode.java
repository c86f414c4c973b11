package io.quorate.common;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Identifies an event that is neither a rule's decision nor an operator's request. The stored format of an event has no field for a
 * code, so it is stored as the first fact, where earlier versions display it harmlessly. A constant must never be
 * renamed.
 */
public enum EventCode {
    PROMOTED(true, "was promoted"),
    TIMELINE_KEPT(true, "restarted PostgreSQL on the same timeline and kept its unlogged tables"),
    TIMELINE_NOT_KEPT(false, "could not keep the timeline or the unlogged tables after a clean shutdown"),
    UNLOGGED_TABLES_KEPT(true, "promoted PostgreSQL without recovery and kept its unlogged tables"),
    POLICY_ACTIVATED(true, "activated a new version of the policy"),
    FENCED(true, "stopped PostgreSQL because the lease had expired"),
    LOG_FORMAT_UPGRADED(true, "upgraded the format of the Raft log"),
    OPERATION_FAILED(false, "an operation of the agent failed"),
    REQUEST_SUCCEEDED(true, "an operation that an operator requested succeeded"),
    REQUEST_FAILED(false, "an operation that an operator requested failed"),
    REQUEST_CANCELLED(true, "an operation was cancelled"),
    HOOK_FAILED(false, "the role change hook failed"),
    POOL_NOT_PAUSED(false, "continued a switchover or a restart without waiting for a connection pool"),
    DISK_SWITCHOVER(false, "requested a switchover because the primary is out of disk space"),
    SOURCE_CHANGED(true, "made the standby cluster follow another host or timeline of its source"),
    FAILBACK(true, "requested a switchover back to the preferred site"),
    DEGRADED_SWITCHOVER(false, "requested a switchover away from a degraded primary"),
    SCHEDULED_STEP_STARTED(true, "started a step of a scheduled operation"),
    SCHEDULED_OPERATION_ENDED(true, "a scheduled operation succeeded, or stopped after a cancellation"),
    SCHEDULED_OPERATION_FAILED(false, "a scheduled operation failed"),
    AUTHORITY_ROTATION_ADVANCED(true, "all nodes completed a step of a rotation of the certificate authority"),
    SETTINGS_ADOPTED(false, "made the settings of the adopted server cluster-wide"),
    SLOTS_ADOPTED(false, "made the replication slots of the adopted server permanent"),
    SLOTS_DROPPED(false, "dropped the replication slots of the adopted server's former standbys"),
    SLOTS_NOT_ADOPTED(false, "could not adopt replication slots"),
    SLOT_DATA_LOST(false, "the consumer of a replication slot has missed changes"),
    ARCHIVE_REQUIRED(true, "recorded that every primary needs an archiver"),
    WAL_ARCHIVE_CHECKED(false, "reported on WAL that a previous primary may not have archived"),
    SERVER_REPAIRED(false, "repaired a role or a setting that Quorate needs"),
    LOST_WAL_KEPT(true, "refused a rewind, because it has WAL that a primary flushed and then lost"),
    COMMITS_DISCARDED(false, "retains commits that the cluster has discarded"),
    UNKNOWN(false, "the details are not shown without a login");

    private static final String FACT_PREFIX = "code: ";

    private final boolean isTextPublic;
    private final String summary;

    EventCode(boolean isTextPublic, String summary) {
        this.isTextPublic = isTextPublic;
        this.summary = summary;
    }

    /** Returns the code with this identifier, or {@link #UNKNOWN} for a code of a later version. */
    public static EventCode of(String id) {
        return Arrays.stream(values())
                .filter(code -> code.id().equals(id))
                .findFirst()
                .orElse(UNKNOWN);
    }

    /** Returns the identifier that a stored event has. For an event of an earlier version it is derived from the text. */
    public static String idOf(String text, List<String> facts) {
        return hasCode(facts)
                ? facts.get(0).substring(FACT_PREFIX.length())
                : LegacyText.eventCode(text).id();
    }

    /** Returns the facts of a stored event without the one that holds its code. */
    public static List<String> withoutCode(List<String> facts) {
        return hasCode(facts) ? facts.subList(1, facts.size()) : facts;
    }

    public static boolean hasCode(List<String> facts) {
        return !facts.isEmpty() && facts.get(0).startsWith(FACT_PREFIX);
    }

    /** Returns the stable identifier, such as {@code promoted}. */
    public String id() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the fact that stores this code. */
    public String asFact() {
        return FACT_PREFIX + id();
    }

    /** Returns true if the text of the event never quotes anything, so that it may be shown without a login. */
    public boolean isTextPublic() {
        return isTextPublic;
    }

    public String summary() {
        return summary;
    }
}
