package io.quorate.common;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Writes and parses the English text that is part of a stored format or that released versions exchange. No other
 * production class may match a sentence that Quorate wrote.
 *
 * <p><b>Never reword a string in this class.</b> Raft logs and snapshots contain these strings, and released agents and
 * clients parse them. For example, a released {@code clusterctl} reports that a forced failover lost no writes unless
 * the reason starts with "failover to ".
 */
public final class LegacyText {
    /** The stored reason for {@link PromotionCause#BOOTSTRAP}. */
    public static final String BOOTSTRAP_REASON = "first primary of a new cluster";

    /** The stored reason for {@link PromotionCause#ADOPTION}. */
    public static final String ADOPTION_REASON = "the only node that brings data";

    /** The stored reason for {@link PromotionCause#NO_LEASE_HOLDER}. */
    public static final String NO_LEASE_HOLDER_REASON = "nobody holds the lease";

    /** The stored reason for {@link PromotionCause#RESTART}. The state machine writes it on every node. */
    public static final String RESTART_REASON = "restarted in place";

    private static final String FORCED_FAILOVER_PREFIX = "failover to ";
    private static final String SWITCHOVER_PREFIX = "switchover from ";
    private static final String LEASE_RELEASED_AFTER_NODE = " released the lease: ";
    private static final String LEASE_EXPIRED_PREFIX = "the lease of ";
    private static final String LEASE_EXPIRED_AFTER_NODE = " expired";
    private static final String PROMOTED_EVENT_PREFIX = "is primary of epoch ";

    // Released web pages cut a text off after each of these phrases, because quoted text follows.
    public static final String FAILED = " failed: ";
    public static final String NOT_TESTED = "could not be tried: ";
    public static final String CANNOT_TAKE_OVER = "cannot take over: ";
    public static final String CANNOT_BE_FIRST_PRIMARY = "cannot be the first primary: ";
    public static final String LACKS_JOIN_DATA = "lacks what a new node needs: ";
    public static final String SWITCHOVER_POSTPONED = "switchover: waiting, because ";

    // Released clients repeat a request whose refusal contains one of these phrases.
    public static final String STILL_REACHABLE = " is still reachable";
    public static final String IS_SYNCHRONOUS = " is a synchronous standby";
    public static final String SUSPECTED_IN_MEMBER_CHANGE = "the primary is suspected to have failed";
    public static final String SUSPECTED = "the primary is suspected of having failed";
    public static final String DURATION_NOT_RENEWED =
            "the primary has not renewed its lease with the new lease.duration yet";

    /** Begins the stored reason for a vacancy after the addresses of all nodes have changed. */
    public static final String ADDRESSES_CHANGED_BY = "the addresses of the nodes were changed by ";

    /** Begins the refusal after which a released client asks the other nodes for the retained data. */
    public static final String RETAINED_DATA_IS_ON = "the retained data is on ";

    // Released clients add a problem of their own unless a problem of the cluster starts with one of these.
    public static final String NO_PRIMARY = "no primary";
    public static final String NO_KNOWN_PRIMARY = "no known primary";

    // A released "clusterctl reinit" recognizes a failed clone by these, and released agents choose their hint by them.
    public static final String NOT_STREAMING = "does not stream: ";
    public static final String CLONING = "cloning";
    public static final String REWINDING = "rewinding";

    /** Part of the stored detail of a switchover that failed because the primary could not renew its lease. */
    public static final String LEASE_EXPIRED_IN_SWITCHOVER = " expired during the switchover";

    // The parts of a node that "clusterctl check" examines, as named by checkFailure.
    public static final String CHECK_DISKS = "disks";

    public static final String CHECK_CLONE = "clone";
    public static final String CHECK_GUARDS = "guards";
    public static final String CHECK_SERVER = "server";
    public static final String CHECK_RAFT = "raft";

    /** Starts the gRPC status description of a command that may or may not have been committed. */
    public static final String OUTCOME_UNKNOWN = "outcome unknown: ";

    // These repeat the wording of PostgreSQL and of the C library, so that the same hint is chosen for the agent's own
    // error.
    public static final String WAL_REMOVED = "has already been removed";
    public static final String NO_SPACE_LEFT = "no space left";

    // An agent recognizes these comments in the configuration files that an earlier agent wrote.
    public static final String MANAGED_CONFIG_HEADER = "# Written by Quorate at every start";
    public static final String HBA_USER_RULES_MARKER = "# The user's lines.\n";
    public static final String SYNCHRONOUS_COMMIT_MARKER = "# Waiting is on.\n";

    /** Matches the line that a guard logs when it fences PostgreSQL. The groups are the guard and the boot time. */
    public static final Pattern GUARD_FENCED =
            Pattern.compile("(guard \\d) \\(\\d+\\) at boot time (\\d+) cs: deadline passed.*");

    private static final Pattern QUOTE = Pattern.compile(
            "( failed|could not be tried|cannot take over|cannot be the first primary|lacks what a new node needs): "
                    + "|(waiting), because ");
    private static final Pattern DELAY = Pattern.compile("replays \\S+ late \\(recovery_min_apply_delay\\)");
    private static final Pattern RESTART =
            Pattern.compile("((?:slot )?[A-Za-z0-9_.]+) is .*, and .* after a restart.*", Pattern.DOTALL);

    /** Agents of the first version omit "failed". */
    private static final Pattern CLONE_FAILURE =
            Pattern.compile("(?:does not stream: )?(cloning(?: failed)?: .*)", Pattern.DOTALL);

    private record Prefix<C>(Pattern pattern, C code) {
        static <C> Prefix<C> of(C code, String regex) {
            return new Prefix<>(Pattern.compile(regex), code);
        }

        static <C> C find(List<Prefix<C>> prefixes, String text, C otherwise) {
            return prefixes.stream()
                    .filter(prefix -> prefix.pattern.matcher(text).lookingAt())
                    .map(Prefix::code)
                    .findFirst()
                    .orElse(otherwise);
        }
    }

    /** Holds the patterns, so that they are compiled only when the text of an earlier version is met. The first match wins. */
    private static final class Released {
        static final List<Prefix<ProblemCode>> REMARKS = List.of(
                Prefix.of(ProblemCode.CLONE_FAILED, "cloning( failed)?: "),
                Prefix.of(ProblemCode.REWIND_FAILED, "rewinding failed: "),
                Prefix.of(ProblemCode.START_FAILED, "starting failed: "),
                Prefix.of(ProblemCode.PROMOTION_FAILED, "promoting failed: "),
                Prefix.of(ProblemCode.OPERATION_FAILED, "[a-z ]{1,30} failed: "),
                Prefix.of(ProblemCode.WAL_RECEIVER_ERROR, "PostgreSQL says: "),
                Prefix.of(ProblemCode.POSTGRES_UNRESPONSIVE, "PostgreSQL does not answer"),
                Prefix.of(ProblemCode.DISK_WRITES_HANG, "PostgreSQL gets no write onto its disk"),
                Prefix.of(ProblemCode.CONNECTIONS_EXHAUSTED, "PostgreSQL has no free connection for clients"),
                Prefix.of(ProblemCode.POSTGRES_QUERY_FAILED, "PostgreSQL runs, and does not say how it is"),
                Prefix.of(
                        ProblemCode.TLS_SETTINGS_INVALID,
                        "PostgreSQL (goes on|does not start) with the settings for TLS"),
                Prefix.of(ProblemCode.SERVER_LOG_UNREADABLE, "why is not known: PostgreSQL's log cannot be read"),
                Prefix.of(ProblemCode.RAFT_LOG_BEHIND, "the log has not caught up since the agent started"),
                Prefix.of(ProblemCode.NODE_STOPPING, "is being stopped"),
                Prefix.of(ProblemCode.LEASE_RETURNED, "gave back the lease of epoch "),
                Prefix.of(ProblemCode.REPLAY_PAUSED, "has its replay paused: "),
                Prefix.of(ProblemCode.AGENT_LOGIN_REFUSED, "refuses its agent: "),
                Prefix.of(ProblemCode.REJOIN_UNFINISHED, "has an unfinished clone or rewind"),
                Prefix.of(ProblemCode.DATA_FOREIGN, "holds the data of another cluster"),
                Prefix.of(ProblemCode.DATA_REPLACED, "holds the data of before an upgrade"),
                Prefix.of(ProblemCode.DATA_UNMANAGED, "holds data that are not the cluster's"),
                Prefix.of(
                        ProblemCode.GUARD_NOT_READY,
                        "its guard (could not be tried|has not been tried yet|needs up to )"),
                Prefix.of(ProblemCode.TIMELINE_UNKNOWN, "its WAL is on timeline \\d+, which no promotion"),
                Prefix.of(
                        ProblemCode.WAL_DIVERGED,
                        "its WAL ends at \\S+ of timeline \\d+, where that of \\S+ never was"),
                Prefix.of(
                        ProblemCode.WAL_RECEIVER_IDLE,
                        "it asks for more when it has replayed|\\S+ would send it what follows"),
                Prefix.of(ProblemCode.PEER_CONNECTION_FAILED, "its agent cannot talk to that of "),
                Prefix.of(ProblemCode.AGENT_TLS_SETUP_FAILED, "what its agent needs for TLS cannot be written"),
                Prefix.of(ProblemCode.INCARNATION_UNKNOWN, "which life of the data directory this is cannot be told"),
                Prefix.of(
                        ProblemCode.WAL_DISCARDED,
                        "a (rewind|clone) at \\S+ discarded|\\d+ more, older, that rejoins discarded"),
                Prefix.of(ProblemCode.WAL_DISCARDED, "WAL that only this node had was discarded"),
                Prefix.of(
                        ProblemCode.DATA_DIRECTORY_RETAINED,
                        "(a data directory that was|\\d+ data directories that were) moved aside "),
                Prefix.of(ProblemCode.SETTINGS_RAISED, "raised for this start, because the primary had as much"),
                Prefix.of(
                        ProblemCode.SETTINGS_NOT_APPLIED,
                        "version \\d+ of the cluster's settings is not in force here"),
                Prefix.of(ProblemCode.SETTINGS_NOT_APPLIED, "the cluster's lines for \\S+ are not in force here"),
                Prefix.of(ProblemCode.SETTING_REVERTED, "took back "),
                Prefix.of(ProblemCode.ROLES_INVALID, "the nodes need "),
                Prefix.of(ProblemCode.SETTING_NOT_ADOPTED, "not for all nodes: "),
                Prefix.of(
                        ProblemCode.SLOT_DATA_LOST,
                        "slot \\w+ was made anew in epoch |the consumer of slot \\w+ had received WAL"),
                Prefix.of(
                        ProblemCode.SLOT_NOT_READY,
                        "slot \\w+ (is not there yet|is in the settings no more|has to be made anew)"),
                Prefix.of(ProblemCode.INHERITED_WAL_NOT_ARCHIVED, "WAL from \\S+ on is in no archive"),
                Prefix.of(ProblemCode.ARCHIVE_STUCK, "the WAL archive takes nothing"),
                Prefix.of(ProblemCode.REPOSITORY_FULL, "the repository of backups has too little room"),
                Prefix.of(ProblemCode.BACKUP_FAILED, "no backup can be made"),
                Prefix.of(ProblemCode.BACKUP_OVERDUE, "the last backup is older than its schedule"),
                Prefix.of(ProblemCode.PROOF_FAILED, "the newest backup did not pass its proof"),
                Prefix.of(ProblemCode.PROOF_OVERDUE, "the last proof of a backup is older than its schedule"),
                Prefix.of(ProblemCode.DUMP_FAILED, "the databases cannot be dumped"));

        static final List<Prefix<ProblemCode>> FINDINGS = List.of(
                Prefix.of(ProblemCode.NOT_INITIALIZED, "the cluster has not been founded"),
                Prefix.of(ProblemCode.NO_QUORUM, "no coordinator: |coordinator \\S+ did not reach a majority"),
                Prefix.of(ProblemCode.PRIMARY_UNKNOWN, "no known primary: the last that "),
                Prefix.of(ProblemCode.LEASE_HOLDER_UNREACHABLE, "no known primary"),
                Prefix.of(ProblemCode.PROMOTION_PENDING, "no primary yet: "),
                Prefix.of(ProblemCode.NO_LEASE_HOLDER, "no primary: nobody holds the lease"),
                Prefix.of(ProblemCode.NO_PRIMARY, "no primary"),
                Prefix.of(ProblemCode.PAUSED, "paused(:| by )"),
                Prefix.of(ProblemCode.RESUMING, "resuming: "),
                Prefix.of(ProblemCode.SWITCHOVER_PENDING, "\\w+ \\d+ to \\S+ has been pending for "),
                Prefix.of(ProblemCode.NO_FAILOVER_CANDIDATE, "no standby could take over "),
                Prefix.of(ProblemCode.SYSTEM_IDENTIFIERS_DIFFER, "the nodes bring data of different database systems"),
                Prefix.of(ProblemCode.EVEN_VOTER_COUNT, "\\d+ voters: an even number"),
                Prefix.of(ProblemCode.AGENT_OUTDATED, "the cluster goes on with format "),
                Prefix.of(ProblemCode.MAINTENANCE, "is in maintenance"),
                Prefix.of(ProblemCode.MAINTENANCE_PENDING, "is to go into maintenance"),
                Prefix.of(ProblemCode.NODE_UNREACHABLE, "has not reported "),
                Prefix.of(ProblemCode.PRIMARY_WITHOUT_LEASE, "says that it is primary "),
                Prefix.of(ProblemCode.DATA_REPLACED, "has the data of before an upgrade"),
                Prefix.of(ProblemCode.DATA_FOREIGN, "its data belong to another database system"),
                Prefix.of(ProblemCode.GUARD_DOWN, "holds the lease and its guard does not run"),
                Prefix.of(ProblemCode.NOT_STREAMING, "does not stream: "),
                Prefix.of(ProblemCode.WRONG_UPSTREAM, "streams from "),
                Prefix.of(ProblemCode.REPLICATION_LAG, "lags \\d+ bytes"),
                Prefix.of(ProblemCode.REPLAY_PAUSED, "its replay is paused"),
                Prefix.of(ProblemCode.REPLAY_DELAYED, "replays \\S+ late "),
                Prefix.of(ProblemCode.NOT_ELECTABLE, "cannot take over: "));

        static final List<Prefix<OperationCode>> OPERATIONS = List.of(
                Prefix.of(OperationCode.INITDB, "initialising"),
                Prefix.of(OperationCode.START, "starting"),
                Prefix.of(OperationCode.RESTART_STANDBY, "restarting a standby"),
                Prefix.of(OperationCode.RESTART, "restarting"),
                Prefix.of(OperationCode.RELOAD, "reloading"),
                Prefix.of(OperationCode.PROMOTE, "promoting"),
                Prefix.of(OperationCode.RESTORE_FENCE, "restoring the fence"),
                Prefix.of(OperationCode.STOP_WAL_RECEIVER, "cutting the receiver"),
                Prefix.of(OperationCode.CHANGE_SYNCHRONOUS_STANDBYS, "changing the standbys that count"),
                Prefix.of(OperationCode.ACCEPT_CONNECTIONS, "admitting clients"),
                Prefix.of(OperationCode.REJECT_CONNECTIONS, "keeping clients out"),
                Prefix.of(OperationCode.MAINTAIN_SLOTS, "keeping slots"),
                Prefix.of(OperationCode.FOLLOW, "following"),
                Prefix.of(OperationCode.CHECK_UPSTREAM, "asking the primary"),
                Prefix.of(OperationCode.REWIND, "rewinding"),
                Prefix.of(OperationCode.CLONE, "cloning"),
                Prefix.of(OperationCode.SWITCHOVER_POSTPONED, "switchover: waiting, because "),
                Prefix.of(OperationCode.SWITCHOVER_CHECKPOINT, "switchover: checkpoint"),
                Prefix.of(OperationCode.SWITCHOVER, "switchover"),
                Prefix.of(OperationCode.REPLACE_DATA, "(upgrade|restore): "),
                Prefix.of(OperationCode.STOP, "stopping the node"),
                Prefix.of(OperationCode.DETACH, "giving the data back"));

        /** The pattern of a code whose text is public must match up to the end of the text. */
        static final List<Prefix<EventCode>> EVENTS = List.of(
                Prefix.of(EventCode.PROMOTED, "is primary of epoch \\d+\\z"),
                Prefix.of(
                        EventCode.FENCED,
                        "made sure that the cluster's PostgreSQL is down here: the lease's deadline had passed\\z"),
                Prefix.of(
                        EventCode.LOG_FORMAT_UPGRADED,
                        "every member knows format \\d+ of the log: the cluster uses it, and older agents cannot take part any more\\z"),
                Prefix.of(EventCode.OPERATION_FAILED, "[a-z ]{1,30} failed: "),
                Prefix.of(EventCode.HOOK_FAILED, "its hook for the role \\w+ has failed"),
                Prefix.of(EventCode.POOL_NOT_PAUSED, "waits no longer for the pool"),
                Prefix.of(EventCode.SETTINGS_ADOPTED, "records what \\S+ server was configured with before Quorate"),
                Prefix.of(EventCode.SLOTS_ADOPTED, "records the (replication )?slots that "),
                Prefix.of(EventCode.SLOTS_NOT_ADOPTED, "leaves the slots that \\S+ had before Quorate there"),
                Prefix.of(
                        EventCode.SLOT_DATA_LOST,
                        "slot \\w+ was made anew in epoch |the consumer of slot \\w+ had received WAL"),
                Prefix.of(
                        EventCode.WAL_ARCHIVE_CHECKED,
                        "WAL from \\S+ on is in no archive|takes for archived what the archive refuses"),
                Prefix.of(EventCode.WAL_ARCHIVE_CHECKED, "archives what the primaries before it may not have archived"),
                Prefix.of(EventCode.SERVER_REPAIRED, "put right what the nodes need|took back "));

        static final List<Prefix<RefusalCode>> REFUSALS = List.of(
                Prefix.of(RefusalCode.SWITCHOVER_PENDING, "switchover \\d+ is pending"),
                Prefix.of(RefusalCode.PRIMARY_SUSPECTED, SUSPECTED + "|" + SUSPECTED_IN_MEMBER_CHANGE),
                Prefix.of(RefusalCode.LEASE_DURATION_PENDING, Pattern.quote(DURATION_NOT_RENEWED)),
                Prefix.of(RefusalCode.MEMBER_REACHABLE, "\\S+" + STILL_REACHABLE),
                Prefix.of(RefusalCode.MEMBER_SYNCHRONOUS, "\\S+" + IS_SYNCHRONOUS),
                Prefix.of(RefusalCode.RETAINED_DATA_ELSEWHERE, ".*" + RETAINED_DATA_IS_ON));

        private Released() {}
    }

    /** Begins the stored reason for which a primary releases its lease in a switchover. */
    public static final String RELEASED_FOR_SWITCHOVER = "switchover to ";

    // The history stores these texts as part of the requester when an agent, not an operator, has chosen the primary.
    public static final String FOR_FAILBACK = " (failback)";
    public static final String FOR_FULL_DISK = " (out of disk space)";
    public static final String FOR_NODE_STOP = "quorate-agent stop";

    /** Ends the stored requester of a switchover that may lose replication slots. */
    public static final String ACCEPTS_SLOT_LOSS = ", accepting the loss of slots";

    private LegacyText() {}

    /** Returns the stored reason for {@link PromotionCause#FORCED_FAILOVER}. */
    public static String forcedFailoverReason(String newPrimary, String requestedBy) {
        return FORCED_FAILOVER_PREFIX + newPrimary + " by " + requestedBy;
    }

    /** Returns the stored reason for {@link PromotionCause#RESTORE}. The state machine writes it on every node. */
    public static String restoreReason(String requestedBy) {
        return "restore without a primary by " + requestedBy;
    }

    /** Returns the start of the stored reason for {@link PromotionCause#SWITCHOVER}. */
    public static String switchoverReason(String oldPrimary, String newPrimary) {
        return SWITCHOVER_PREFIX + oldPrimary + " to " + newPrimary;
    }

    /** Returns the stored reason for {@link PromotionCause#LEASE_RELEASED}. The detail is free text. */
    public static String leaseReleasedReason(String oldPrimary, String detail) {
        return oldPrimary + LEASE_RELEASED_AFTER_NODE + detail;
    }

    /** Returns the start of the stored reason for {@link PromotionCause#LEASE_EXPIRED}. */
    public static String leaseExpiredReason(String oldPrimary) {
        return LEASE_EXPIRED_PREFIX + oldPrimary + LEASE_EXPIRED_AFTER_NODE;
    }

    /**
     * Returns the end of the stored reason for an election that had too few promises without that of a former primary.
     * Agents read it before a rewind.
     */
    public static String reliedOnPromise(String formerPrimary) {
        return "; the election relied on the promise of " + formerPrimary;
    }

    /** Returns the part of a grant's reason that forbids an automatic rewind of the standby's complete records. */
    public static String expectsAllWal(String standby) {
        return " (expects all WAL of " + standby + ")";
    }

    /**
     * Determines the cause of a promotion from its stored reason. Only the start of the reason is examined, because the
     * rest can contain a user name or a server message.
     */
    public static PromotionCause promotionCause(String reason) {
        if (reason.startsWith(FORCED_FAILOVER_PREFIX)) {
            return PromotionCause.FORCED_FAILOVER;
        }
        if (reason.startsWith(restoreReason(""))) {
            return PromotionCause.RESTORE;
        }
        if (reason.startsWith(SWITCHOVER_PREFIX)) {
            return PromotionCause.SWITCHOVER;
        }
        if (followsNodeName(reason, 0, LEASE_RELEASED_AFTER_NODE)) {
            return PromotionCause.LEASE_RELEASED;
        }
        if (reason.startsWith(LEASE_EXPIRED_PREFIX)
                && followsNodeName(reason, LEASE_EXPIRED_PREFIX.length(), LEASE_EXPIRED_AFTER_NODE)) {
            return PromotionCause.LEASE_EXPIRED;
        }
        return switch (reason) {
            case BOOTSTRAP_REASON -> PromotionCause.BOOTSTRAP;
            case ADOPTION_REASON -> PromotionCause.ADOPTION;
            case NO_LEASE_HOLDER_REASON -> PromotionCause.NO_LEASE_HOLDER;
            case RESTART_REASON -> PromotionCause.RESTART;
            default -> PromotionCause.UNKNOWN;
        };
    }

    /** Returns the name of a rewind in the summary of the WAL that it has saved. */
    public static String rewindOperation(String upstream) {
        return "rewind to " + upstream;
    }

    /** Returns the refusal of a command that conflicts with a switchover. */
    public static String switchoverPending(long id) {
        return "switchover " + id + " is pending";
    }

    /** Derives the code of a refusal by an agent of an earlier version. */
    public static RefusalCode refusalCode(String text) {
        return Prefix.find(Released.REFUSALS, text, RefusalCode.OTHER);
    }

    /** Returns the event that a new primary logs. Its timestamp is the only record of when the epoch began. */
    public static String promotedEvent(long epoch) {
        return PROMOTED_EVENT_PREFIX + epoch;
    }

    /** Returns true if the event reports the promotion of the primary of the given epoch. */
    public static boolean isPromotedEvent(String event, long epoch) {
        return event.equals(promotedEvent(epoch));
    }

    /** Returns the event of a standby that refuses a rewind. It is the only record that the timeline is incomplete. */
    public static String lostWalEvent(long timeline) {
        return "keeps flushed WAL that is missing from timeline " + timeline;
    }

    /** Returns true if the text has a node name at {@code start}, directly followed by {@code expected}. */
    private static boolean followsNodeName(String text, int start, String expected) {
        int end = text.indexOf(' ', start);
        return end > start && text.startsWith(expected, end);
    }

    /** Derives the code of a problem or note that an agent of an earlier version reports about its own node. */
    public static Remark remark(String text) {
        ProblemCode code = Prefix.find(Released.REMARKS, text, ProblemCode.UNKNOWN);
        Matcher restart = RESTART.matcher(text);
        return code == ProblemCode.UNKNOWN && restart.matches()
                ? ProblemCode.RESTART_PENDING.remark(text).withPublicValue(restart.group(1))
                : code.remark(text);
    }

    /** Derives the code of an entry in the problem list of an earlier version. */
    public static ProblemCode problemCode(String text) {
        ProblemCode code = Prefix.find(Released.FINDINGS, text, ProblemCode.UNKNOWN);
        return code == ProblemCode.UNKNOWN ? remark(text).code() : code;
    }

    /** Derives the code of the operation that an agent of an earlier version reports. */
    public static Operation operation(String text) {
        return Prefix.find(Released.OPERATIONS, text, OperationCode.UNKNOWN).named(text);
    }

    /** Derives the code of an event that an earlier version stored. */
    public static EventCode eventCode(String text) {
        return Prefix.find(Released.EVENTS, text, EventCode.UNKNOWN);
    }

    /** Returns the failure of a clone that an entry in the problem list of an earlier version contains. */
    public static Optional<String> cloneFailure(String problem) {
        Matcher failure = CLONE_FAILURE.matcher(problem);
        return failure.matches() ? Optional.of(failure.group(1)) : Optional.empty();
    }

    /** Returns true if the stored reason for releasing a lease is a failed operation and not the description of a rule. */
    public static boolean isOperationFailure(String reason) {
        return reason.contains(FAILED);
    }

    /** Returns true if the detail of a finished switchover reports that the old primary's lease expired. */
    public static boolean hasLeaseExpired(String switchoverDetail) {
        return switchoverDetail.contains(LEASE_EXPIRED_IN_SWITCHOVER);
    }

    /** Returns why the outcome of a command is unknown, if a gRPC status description reports that. */
    public static Optional<String> unknownOutcomeReason(String description) {
        return description.startsWith(OUTCOME_UNKNOWN)
                ? description.substring(OUTCOME_UNKNOWN.length()).lines().findFirst()
                : Optional.empty();
    }

    /** Describes a parameter that takes effect at the next restart. */
    public static String pendingRestart(String parameter, String running, String configured) {
        return parameter + " is " + running + ", and " + configured + " after a restart";
    }

    /** Describes a delayed standby in the form that {@link #withoutReplayDelay} recognizes. */
    public static String replayDelay(String delay) {
        return "replays " + delay + " late (recovery_min_apply_delay)";
    }

    /** Removes the value of {@code recovery_min_apply_delay} from a text. */
    public static String withoutReplayDelay(String text) {
        return DELAY.matcher(text).replaceAll("replays late (recovery_min_apply_delay)");
    }

    /** Returns the start of a stored reason or event up to its first quotation, or empty if it quotes nothing. */
    public static Optional<String> beforeQuotation(String text) {
        Matcher quote = QUOTE.matcher(text);
        return quote.find() ? Optional.of(text.substring(0, Math.max(quote.end(1), quote.end(2)))) : Optional.empty();
    }

    /** Returns the entry with which an agent reports that it could not check a part of its node. */
    public static String checkFailure(String part, String reason) {
        return part + ": " + reason;
    }

    /** Returns why the given part could not be checked, if the entry is about that part. */
    public static Optional<String> checkFailureReason(String part, String entry) {
        String prefix = checkFailure(part, "");
        return entry.startsWith(prefix) ? Optional.of(entry.substring(prefix.length())) : Optional.empty();
    }
}
