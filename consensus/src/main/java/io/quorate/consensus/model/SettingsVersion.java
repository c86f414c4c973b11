package io.quorate.consensus.model;

/**
 * One version of the cluster-wide PostgreSQL configuration, with the operator who requested it.
 *
 * @param number the version number, counted from 1 without gaps; 0 only for {@link #NONE}
 * @param changedAtMs the coordinator's wall clock time, in milliseconds since 1970; never used in comparisons
 */
public record SettingsVersion(long number, PostgresSettings settings, String requestedBy, long changedAtMs) {
    /** The empty configuration that applies until the first version is recorded. */
    public static final SettingsVersion NONE = new SettingsVersion(0, PostgresSettings.NONE, "", 0);
}
