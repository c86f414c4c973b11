package io.quorate.agent.postgres.config;

import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.common.ArchiveSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lets a cluster enable backups without a restart. Data that Quorate has created with initdb runs with {@code
 * archive_mode = on}, and with a command that discards the WAL for as long as nothing else is configured, and no
 * primary has archived with its own command.
 *
 * <p>A file in the data directory marks such data, so that clones, backups and major upgrades inherit the mark. Both
 * settings are defaults, which every other source overrides.
 */
public final class ArchivePlaceholder {
    private static final String COMMAND = "true # WAL archiving is not configured";

    /** The line with the placeholder in the generated configuration file. */
    static final String LINE = ConfigText.setting("archive_command", COMMAND);

    /** An SQL condition that is true unless the placeholder is in effect. */
    public static final String IS_ABSENT = "current_setting('archive_command') <> '" + COMMAND + "'";

    private static final String BACKUP_STANZA = "backup.stanza";

    private final ServerContext context;

    public ArchivePlaceholder(ServerContext context) {
        this.context = context;
    }

    public static boolean isCommand(String command) {
        return command.equals(COMMAND);
    }

    /** Marks a data directory that initdb has just created. */
    public void mark() throws IOException {
        context.writer().write(marker(), "With this file, Quorate starts PostgreSQL with archive_mode = on.\n");
    }

    /** Removes the mark from detached data. Returns true if the server has archived only because of the mark. */
    public boolean unmark(Map<String, String> clusterWide) throws IOException {
        ArchiveSettings all = withLocalSettings(clusterWide);
        return Files.deleteIfExists(marker()) && all.hasArchiver() && !all.isModeOn() && !all.isModeOff();
    }

    private ArchiveSettings withLocalSettings(Map<String, String> clusterWide) throws IOException {
        Map<String, String> all = new HashMap<>();
        localSettings().forEach((name, line) -> all.put(name, line.content().value()));
        all.putAll(clusterWide);
        return new ArchiveSettings(all);
    }

    /** Returns the lines for the generated configuration file. */
    String defaults() throws IOException {
        return Files.notExists(marker()) ? "" : ConfigText.setting("archive_mode", "on") + (isAllowed() ? LINE : "");
    }

    /** Returns true if the data has the mark, and nothing needs its WAL. */
    public boolean isAllowed() throws IOException {
        // The recorded parameters count before they are installed, and also if this node has rejected them. The server
        // then retains its WAL until it has the real command.
        return !Files.notExists(marker())
                && !needsWal(context.shared().recorded().settings().parameters())
                && !needsWal(SettingsInstallation.values(context.shared().current()))
                && ownArchiver().isEmpty();
    }

    /** Counts a cluster-wide archive_mode too, because the command may be in the other nodes' own files. */
    private static boolean needsWal(Map<String, String> clusterWide) {
        ArchiveSettings settings = new ArchiveSettings(clusterWide);
        return settings.isModeOn()
                || settings.hasArchiver()
                || settings.reliesOnNodes()
                || clusterWide.containsKey(BACKUP_STANZA);
    }

    /**
     * Returns when the file that defines this node's own archiver was last written. Returns empty if the node has none, if
     * its command only discards the WAL, or if archive_mode is off.
     */
    public Optional<Instant> ownArchiverChangedAt() throws IOException {
        Optional<Path> file = ownArchiver()
                .filter(line -> !ArchiveSettings.discardsWal(line.content().value()))
                .map(ConfigTree.Line::file);
        if (file.isEmpty()) {
            return Optional.empty();
        }
        ArchiveSettings all =
                withLocalSettings(context.shared().recorded().settings().parameters());
        return all.isModeOn() || (Files.exists(marker()) && !all.isModeOff())
                ? Optional.of(Files.getLastModifiedTime(file.get()).toInstant())
                : Optional.empty();
    }

    private Optional<ConfigTree.Line> ownArchiver() throws IOException {
        return localSettings().values().stream()
                .filter(line ->
                        ArchiveSettings.ARCHIVERS.contains(line.content().name())
                                && !line.content().value().isEmpty())
                .findFirst();
    }

    /** Returns the effective lines of this node's own file and of ALTER SYSTEM, by parameter name. */
    private Map<String, ConfigTree.Line> localSettings() throws IOException {
        Map<String, ConfigTree.Line> settings = new HashMap<>();
        for (Path file :
                List.of(context.settings().userConfig(), context.files().data().resolve(ServerFiles.AUTO_CONFIG))) {
            ConfigTree.linesOf(file).forEach(line -> settings.put(line.content().name(), line));
        }
        return settings;
    }

    private Path marker() {
        return context.files().data().resolve("quorate.archive_mode");
    }
}
