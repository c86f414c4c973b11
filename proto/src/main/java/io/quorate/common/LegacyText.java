package io.quorate.common;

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

    private LegacyText() {}

    /** Returns the stored reason for {@link PromotionCause#FORCED_FAILOVER}. */
    public static String forcedFailoverReason(String newPrimary, String requestedBy) {
        return FORCED_FAILOVER_PREFIX + newPrimary + " by " + requestedBy;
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
     * Determines the cause of a promotion from its stored reason. Only the start of the reason is examined, because the
     * rest can contain a user name or a server message.
     */
    public static PromotionCause promotionCause(String reason) {
        if (reason.startsWith(FORCED_FAILOVER_PREFIX)) {
            return PromotionCause.FORCED_FAILOVER;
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

    /** Returns the event that a new primary logs. Its timestamp is the only record of when the epoch began. */
    public static String promotedEvent(long epoch) {
        return PROMOTED_EVENT_PREFIX + epoch;
    }

    /** Returns true if the event reports the promotion of the primary of the given epoch. */
    public static boolean isPromotedEvent(String event, long epoch) {
        return event.equals(promotedEvent(epoch));
    }

    /** Returns true if the text has a node name at {@code start}, directly followed by {@code expected}. */
    private static boolean followsNodeName(String text, int start, String expected) {
        int end = text.indexOf(' ', start);
        return end > start && text.startsWith(expected, end);
    }
}
