package io.quorate.agent.postgres.format;

/** Defines the supported major versions of PostgreSQL and the differences between them. */
public final class MajorVersions {
    public static final int OLDEST = 13;
    public static final int NEWEST = 19;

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
}
