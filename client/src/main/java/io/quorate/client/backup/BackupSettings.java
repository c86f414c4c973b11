package io.quorate.client.backup;

import io.quorate.client.settings.SettingsDraft;
import io.quorate.proto.v1.SettingsVersion;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Edits the cluster-wide settings that configure backups and dumps. */
public record BackupSettings(SettingsDraft settings) {
    public static final String REPOSITORY = "backup.repository";
    public static final String STANZA = "backup.stanza";
    public static final String FULL = "backup.full";
    public static final String INCREMENTAL = "backup.incremental";
    public static final String VERIFICATION = "backup.proof";
    public static final String KEEP = "backup.keep";
    public static final String CONFIG = "backup.config";
    public static final String FROM_STANDBY = "backup.from_standby";
    /** The prefix of the dump settings. Dumps need no other settings. */
    public static final String DUMPS = "dump.";

    private static final String PREFIX = "backup.";
    private static final String ARCHIVE_MODE = "archive_mode";
    private static final String ARCHIVE_COMMAND = "archive_command";
    /** This parameter limits how much recent WAL is lost if all nodes are lost. */
    private static final String ARCHIVE_TIMEOUT = "archive_timeout";

    private static final Map<String, String> DEFAULTS =
            Map.of(FULL, "0 1 * * 0", INCREMENTAL, "0 1 * * 1-6", VERIFICATION, "0 4 * * 0");

    /**
     * The shell expression for the data directory. PostgreSQL runs archive_command in that directory, but an agent does
     * not.
     */
    private static final String DATA = "\"${PGDATA:-$(pwd -P)}\"";

    public static BackupSettings of(SettingsVersion version) {
        return new BackupSettings(SettingsDraft.of(version));
    }

    /**
     * Returns the settings with backups enabled.
     *
     * @param requested the requested values by setting name; a setting that is neither present nor requested gets its
     *     default
     * @param cluster the cluster name, which is the default stanza name
     */
    public SettingsDraft with(Map<String, String> requested, String cluster) {
        NavigableMap<String, String> changed = new TreeMap<>(settings.parameters());
        changed.putAll(requested);
        changed.putIfAbsent(STANZA, cluster);
        DEFAULTS.forEach(changed::putIfAbsent);
        changed.put(ARCHIVE_MODE, "on");
        changed.put(ARCHIVE_COMMAND, archiveCommand(changed));
        changed.putIfAbsent(ARCHIVE_TIMEOUT, "60s");
        return draft(changed);
    }

    private static String archiveCommand(Map<String, String> parameters) {
        String repository = parameters.getOrDefault(REPOSITORY, "");
        String config = parameters.getOrDefault(CONFIG, "");
        return "pgbackrest --stanza=" + quoted(parameters.getOrDefault(STANZA, ""))
                + (config.isEmpty() ? "" : " --config=" + quoted(config))
                + (repository.isEmpty() ? "" : " --repo1-path=" + quoted(repository))
                + " --pg1-path=" + DATA + " archive-push \"%p\"";
    }

    /** Quotes the text for the shell, and escapes percent signs for PostgreSQL, which replaces %p with a file name. */
    private static String quoted(String text) {
        return text.matches("[A-Za-z0-9_./-]+")
                ? text
                : "'" + text.replace("'", "'\\''").replace("%", "%%") + "'";
    }

    /**
     * Returns the settings with backups disabled. WAL archiving stays on until the operator disables it too, because
     * the existing backups would otherwise lack all WAL from now on.
     */
    public SettingsDraft off() {
        return without(PREFIX);
    }

    /**
     * Returns the settings with dumps enabled.
     *
     * @throws IllegalArgumentException if no dump directory is requested or already configured
     */
    public SettingsDraft withDumps(Map<String, String> requested) {
        NavigableMap<String, String> changed = new TreeMap<>(settings.parameters());
        changed.putAll(requested);
        if (!changed.containsKey(DUMPS + "directory")) {
            throw new IllegalArgumentException("--directory is missing: expected the directory for the dumps");
        }
        return draft(changed);
    }

    public SettingsDraft withoutDumps() {
        return without(DUMPS);
    }

    private SettingsDraft without(String prefix) {
        NavigableMap<String, String> changed = new TreeMap<>(settings.parameters());
        changed.keySet().removeIf(name -> name.startsWith(prefix));
        return draft(changed);
    }

    private SettingsDraft draft(NavigableMap<String, String> parameters) {
        return new SettingsDraft(parameters, settings.hbaLines(), settings.identLines(), settings.slots());
    }
}
