package io.quorate.client.backup;

import io.quorate.client.settings.SettingsDraft;
import io.quorate.proto.v1.SettingsVersion;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** What backups need among the settings of all nodes. */
public record BackupSettings(SettingsDraft settings) {
    public static final String REPOSITORY = "backup.repository";
    public static final String STANZA = "backup.stanza";
    public static final String FULL = "backup.full";
    public static final String INCREMENTAL = "backup.incremental";
    public static final String PROOF = "backup.proof";
    public static final String KEEP = "backup.keep";
    public static final String CONFIG = "backup.config";
    public static final String FROM_STANDBY = "backup.from_standby";
    /** Dumps need nothing but their own settings. */
    public static final String DUMPS = "dump.";

    private static final String PREFIX = "backup.";
    private static final String ARCHIVE_MODE = "archive_mode";
    private static final String ARCHIVE_COMMAND = "archive_command";
    /** At most so much is lost with all nodes. */
    private static final String ARCHIVE_TIMEOUT = "archive_timeout";

    private static final Map<String, String> USUAL =
            Map.of(FULL, "0 1 * * 0", INCREMENTAL, "0 1 * * 1-6", PROOF, "0 4 * * 0");

    /** PostgreSQL starts archive_command in the data directory, an agent does not. */
    private static final String DATA = "\"${PGDATA:-$(pwd -P)}\"";

    public static BackupSettings of(SettingsVersion version) {
        return new BackupSettings(SettingsDraft.of(version));
    }

    /**
     * @param wishes by name; what is neither there nor wished for gets its usual value
     * @param cluster after which the stanza is called
     */
    public SettingsDraft with(Map<String, String> wishes, String cluster) {
        NavigableMap<String, String> changed = new TreeMap<>(settings.parameters());
        changed.putAll(wishes);
        changed.putIfAbsent(STANZA, cluster);
        USUAL.forEach(changed::putIfAbsent);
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

    /** For the shell, and for PostgreSQL, which puts a file's name in the place of %p. */
    private static String quoted(String text) {
        return text.matches("[A-Za-z0-9_./-]+")
                ? text
                : "'" + text.replace("'", "'\\''").replace("%", "%%") + "'";
    }

    /** The archive stays on until somebody turns that off, too: without it all WAL of now is missing in the backups that there are. */
    public SettingsDraft off() {
        return without(PREFIX);
    }

    /** @throws IllegalArgumentException if no directory is named, now or before */
    public SettingsDraft withDumps(Map<String, String> wishes) {
        NavigableMap<String, String> changed = new TreeMap<>(settings.parameters());
        changed.putAll(wishes);
        if (!changed.containsKey(DUMPS + "directory")) {
            throw new IllegalArgumentException("--directory is missing: expected where the dumps go");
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
