package io.quorate.client.settings;

import static io.quorate.client.settings.BackupLocation.ARCHIVE_COMMAND;
import static io.quorate.client.settings.BackupLocation.ARCHIVE_MODE;

import io.quorate.common.ClusterOption;
import io.quorate.common.InheritedBackups;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Identifies the cluster-wide parameters on which backups and dumps depend, so that a file without them does not end either. */
public final class BackupParameters {
    private static final String BACKUPS = "backup.";
    private static final String DUMPS = "dump.";
    private static final String ARCHIVE_REQUIRED = ClusterOption.ARCHIVE_REQUIRED.parameter();
    private static final String ARCHIVE_TIMEOUT = "archive_timeout";
    private static final Set<String> ARCHIVING = Set.of(ARCHIVE_MODE, ARCHIVE_COMMAND, ARCHIVE_TIMEOUT);

    private BackupParameters() {}

    /** Returns those of the parameters that backups and dumps need. WAL archiving continues after {@code backup setup --off}. */
    public static Map<String, String> of(Map<String, String> parameters) {
        boolean isArchiving = BackupLocation.of(parameters).isSet()
                || BackupLocation.isGenerated(parameters.getOrDefault(ARCHIVE_COMMAND, ""));
        Map<String, String> found = new TreeMap<>(parameters);
        found.keySet().removeIf(name -> !isReserved(name) && !(isArchiving && ARCHIVING.contains(name)));
        return found;
    }

    /** Returns true if the parameter is written by the backup commands, a restore or an agent, and means nothing to PostgreSQL. */
    public static boolean isReserved(String name) {
        return name.startsWith(BACKUPS)
                || name.startsWith(DUMPS)
                || name.equals(InheritedBackups.PARAMETER)
                || name.equals(ARCHIVE_REQUIRED);
    }

    /** Returns true if {@code backup setup} gives the PostgreSQL parameter this value. */
    public static boolean isDefault(String name, String value) {
        return switch (name) {
            case ARCHIVE_MODE -> value.equals("on");
            case ARCHIVE_TIMEOUT -> value.equals("60s");
            case ARCHIVE_COMMAND -> BackupLocation.isGenerated(value);
            default -> false;
        };
    }

    /** Returns the draft with the stored backup settings if it has none, and likewise with the dump settings. */
    static SettingsDraft keptIn(SettingsDraft draft, SettingsDraft stored) {
        boolean hasBackups = draft.parameters().keySet().stream().anyMatch(name -> name.startsWith(BACKUPS));
        boolean hasDumps = draft.parameters().keySet().stream().anyMatch(name -> name.startsWith(DUMPS));
        SortedMap<String, String> parameters = new TreeMap<>(of(stored.parameters()));
        parameters.keySet().removeIf(name -> name.startsWith(DUMPS) ? hasDumps : hasBackups);
        // A file from before a restore must not let the backups of the old cluster expire.
        parameters.compute(
                InheritedBackups.PARAMETER, (name, kept) -> stored.parameters().get(name));
        parameters.putAll(draft.parameters());
        return withArchiveRecord(
                new SettingsDraft(parameters, draft.hbaLines(), draft.identLines(), draft.slots()), stored);
    }

    /** Returns the draft with the agents' record of an archive, which an earlier file or version cannot have. */
    static SettingsDraft withArchiveRecord(SettingsDraft draft, SettingsDraft stored) {
        return ClusterOption.ARCHIVE_REQUIRED.isOn(stored.parameters())
                        && !draft.parameters().containsKey(ARCHIVE_REQUIRED)
                ? draft.with(ARCHIVE_REQUIRED + "=" + stored.parameters().get(ARCHIVE_REQUIRED))
                : draft;
    }
}
