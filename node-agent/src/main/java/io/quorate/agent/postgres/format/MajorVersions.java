package io.quorate.agent.postgres.format;

import java.util.Optional;

/** Defines the supported major versions of PostgreSQL and the differences between them. */
public final class MajorVersions {
    public static final int OLDEST = 13;
    public static final int NEWEST = 19;
    public static final String OLDEST_PGBACKREST = "2.45";

    private MajorVersions() {}

    public static boolean isSupported(int major) {
        return major >= OLDEST && major <= NEWEST;
    }

    /**
     * Returns whether a promotion removes {@code recovery.signal} if the server found both signal files at its start.
     * Older versions ignore that file when {@code standby.signal} exists.
     */
    public static boolean promotionRemovesRecoverySignal(int major) {
        return major >= 19;
    }

    /** Returns why a version such as {@code 17}, {@code 17.2} or {@code 19rc1} is refused, or empty if it is supported. */
    public static Optional<String> refusal(String version) {
        String major = version.split("\\D", 2)[0];
        return major.matches("[0-9]{1,9}") && isSupported(Integer.parseInt(major))
                ? Optional.empty()
                : Optional.of("PostgreSQL " + version
                        + " is not supported: this version of Quorate supports PostgreSQL " + OLDEST + " to " + NEWEST);
    }

    /** Returns the oldest pgBackRest version that supports both Quorate and this major version. */
    public static String minimumPgBackRest(int major) {
        return switch (Math.min(major, NEWEST)) {
            case 19 -> "2.59.2";
            case 18 -> "2.55";
            case 17 -> "2.53.1";
            case 16 -> "2.46";
            default -> OLDEST_PGBACKREST;
        };
    }

    /**
     * Returns the minor version, such as {@code 15.13}, that a server with this {@code server_version_num} needs, or empty if it is
     * recent enough. In earlier ones, a commit waits for no standby until the checkpointer has started.
     */
    public static Optional<String> requiredUpdate(int versionNumber) {
        int major = versionNumber / 10_000;
        int minimum = switch (major) {
            case 13 -> 21;
            case 14 -> 18;
            case 15 -> 13;
            case 16 -> 9;
            case 17 -> 5;
            default -> 0;
        };
        return versionNumber % 10_000 < minimum ? Optional.of(major + "." + minimum) : Optional.empty();
    }

    /** Returns whether multixact members have 32-bit offsets, and so can run out. */
    public static boolean limitsMultixactMembers(int major) {
        return major < 19;
    }

    /** Returns true if pg_upgrade keeps the logical replication slots of a primary that has this version. */
    public static boolean upgradeKeepsLogicalSlots(int oldVersion) {
        return oldVersion >= 17;
    }

    /** Returns true if pg_upgrade keeps the tables and the position of the subscriptions of this version, and leaves them enabled. */
    public static boolean upgradeKeepsSubscriptions(int oldVersion) {
        return oldVersion >= 17;
    }

    /** Returns true if this version can create logical slots while {@code wal_level} is {@code replica}. */
    public static boolean decodesAtReplicaLevel(int major) {
        return major >= 19;
    }

    /** Returns true if this version reserves the slot name {@code pg_conflict_detection}. */
    public static boolean hasConflictDetectionSlot(int major) {
        return major >= 19;
    }

    /** Returns true if standbys of this version can synchronize logical slots. */
    public static boolean hasFailoverSlots(int major) {
        return major >= 17;
    }
}
