package io.quorate.common;

import java.util.Map;
import java.util.Set;

/** Derives from a set of parameters whether the cluster archives its WAL. */
public record ArchiveSettings(Map<String, String> parameters) {
    /** The parameters that define an archiver. */
    public static final Set<String> ARCHIVERS = Set.of("archive_command", "archive_library");

    private static final String MODE = "archive_mode";

    /** Returns true if the parameters turn archive_mode on. Without that parameter, each node has its own mode. */
    public boolean isModeOn() {
        return parameters.containsKey(MODE) && !isModeOff();
    }

    /** Returns true if the parameters turn archive_mode off, with which an operator ends archiving. */
    public boolean isModeOff() {
        return parameters.getOrDefault(MODE, "").matches("(?i)off|false|no|0");
    }

    public boolean hasArchiver() {
        return ARCHIVERS.stream()
                .anyMatch(name -> !parameters.getOrDefault(name, "").isEmpty());
    }

    /** Returns true if the archive_command is one of the usual ways to discard WAL while archive_mode stays on. */
    public static boolean discardsWal(String command) {
        return command.strip().matches("((/usr)?/bin/)?true|:|cd \\.|exit 0");
    }

    /** Returns true if the archive depends on the nodes' own files, with which a primary has archived WAL. */
    public boolean reliesOnNodes() {
        return ClusterOption.ARCHIVE_REQUIRED.isOn(parameters) && !hasArchiver() && !isModeOff();
    }

    /** Returns true if an archiver is known to exist, and archiving has not been ended. */
    public boolean isArchiving() {
        return reliesOnNodes() || (hasArchiver() && !isModeOff());
    }

    /**
     * Returns true if nothing backs up the cluster, and the operator has not declared that as intended. The command that
     * remains after {@code backup setup --off} does not count, because no base backup follows it.
     */
    public boolean lacksBackups() {
        String command = parameters.getOrDefault("archive_command", "");
        boolean hasOwnArchiver = isArchiving() && !SecretMask.isGeneratedCommand(command) && !discardsWal(command);
        return !parameters.containsKey("backup.stanza")
                && !parameters.containsKey("dump.directory")
                && !hasOwnArchiver
                && !ClusterOption.ALLOW_NO_BACKUPS.isOn(parameters);
    }
}
