package io.quorate.common;

import java.util.Map;

/** Marks a cluster that an earlier version has restored without a confirmation that the old cluster, which may still need its backups, is lost. */
public final class InheritedBackups {
    /** Names the inherited stanza. It is outside the prefix {@code backup.}, because released agents reject unknown names there. */
    public static final String PARAMETER = "repository.keep_inherited";

    private InheritedBackups() {}

    /** Returns true if the cluster still uses the inherited stanza. Its repository can have another path on the new hosts. */
    public static boolean keepsBackups(Map<String, String> parameters, String stanza) {
        return stanza.equals(parameters.get(PARAMETER));
    }

    /** Returns true if no dump may expire. A change of the stanza does not move the dumps. */
    public static boolean keepsDumps(Map<String, String> parameters) {
        return parameters.containsKey(PARAMETER);
    }
}
