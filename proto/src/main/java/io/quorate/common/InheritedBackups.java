package io.quorate.common;

import java.util.Map;

/** Marks a cluster that was restored without a confirmation that the old cluster, which may still need its backups, is lost. */
public final class InheritedBackups {
    /** The name is outside the prefix {@code backup.}, because released agents reject unknown names there. */
    public static final String PARAMETER = "repository.keep_inherited";

    private InheritedBackups() {}

    /** Returns true if the cluster-wide parameters suspend the expiry of backups and dumps. */
    public static boolean areKept(Map<String, String> parameters) {
        return !parameters.getOrDefault(PARAMETER, "off").matches("(?i)off|false|no|0");
    }
}
