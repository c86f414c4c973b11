package io.quorate.agent.postgres.config;

import static io.quorate.agent.postgres.datadir.ConfigText.setting;

import io.quorate.agent.core.server.InitdbConfig;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.common.LegacyText;
import java.nio.file.Path;
import java.util.List;

/**
 * Builds the configuration file that PostgreSQL is started with. It contains, in order: defaults that the user may
 * override, the user's file, the cluster-wide parameters, and the parameters that Quorate manages.
 */
final class ManagedConfig {
    private static final int LAST_WITH_TRIGGER_FILE = 15;
    static final String DEFAULT_SLOTS = "10";
    static final String DEFAULT_SENDERS = "10";
    static final String HEADER_PREFIX = LegacyText.MANAGED_CONFIG_HEADER;

    private final ServerConfig settings;
    private final ServerFiles files;
    private final String archiveDefaults;

    ManagedConfig(ServerConfig settings, ServerFiles files) {
        this(settings, files, "");
    }

    /**
     * Creates the builder for the file that the server reads.
     *
     * @param archiveDefaults the lines of the {@link ArchivePlaceholder}
     */
    ManagedConfig(ServerConfig settings, ServerFiles files, String archiveDefaults) {
        this.archiveDefaults = archiveDefaults;
        this.settings = settings;
        this.files = files;
    }

    /**
     * Returns the configuration text.
     *
     * @param majorVersion the PostgreSQL major version, because an unknown parameter prevents the server from starting
     */
    String text(int majorVersion) {
        return text(majorVersion, files);
    }

    /**
     * Returns the configuration text with some includes taken from another directory, for validation.
     *
     * @param candidate the location of the files with the cluster-wide parameters and the TLS parameters
     */
    String text(int majorVersion, ServerFiles candidate) {
        StringBuilder text = new StringBuilder(1024);
        text.append(HEADER_PREFIX)
                .append(". Changes are overwritten. Put your own settings in\n# ")
                .append(settings.userConfig())
                .append("\n\n# Defaults that your own settings can override.\n");
        // Data that was cloned, adopted or restored can have larger segments than this node's initdb would choose.
        long segmentBytes = Math.max(
                settings.initdb().walSegmentBytes(),
                DataDirectoryProbe.walSegmentBytes(files).orElse(0L));
        InitdbConfig.walSizesFor(segmentBytes).forEach((name, value) -> text.append(setting(name, value)));
        text.append(setting("cluster_name", settings.node().name()))
                .append(setting("wal_level", "replica"))
                .append(setting("max_wal_senders", DEFAULT_SENDERS))
                .append(setting("max_replication_slots", DEFAULT_SLOTS))
                .append(setting("wal_keep_size", Math.max(512, 2 * (segmentBytes >> 20)) + "MB"))
                .append(setting(SlotWalLimit.PARAMETER, SlotWalLimit.MIN_GIGABYTES + "GB"))
                .append(include("include_if_exists", files.slotWalLimit()))
                .append(setting("password_encryption", "scram-sha-256"))
                .append(archiveDefaults)
                .append(include("include_if_exists", candidate.tls()));
        text.append('\n')
                .append(include("include_if_exists", settings.userConfig()))
                .append(include("include_if_exists", files.floors()))
                .append("\n# Cluster-wide parameters. Change them with 'clusterctl settings'.\n")
                .append(include("include_if_exists", candidate.settings()))
                .append("\n# Replacements for TLS parameters that would prevent the server from starting.\n")
                .append(include("include_if_exists", candidate.tlsOverrides()))
                .append("\n# Parameters reserved by Quorate.\n");
        appendPathsAndAddresses(text);
        appendRecovery(text, majorVersion);
        appendIncludes(text, majorVersion);
        return text.toString();
    }

    private void appendPathsAndAddresses(StringBuilder text) {
        text.append(setting("data_directory", files.data().toString()))
                .append(setting("hba_file", files.hba().toString()))
                .append(setting("ident_file", files.ident().toString()))
                .append(setting("listen_addresses", settings.host()))
                .append(setting("port", Integer.toString(settings.port())))
                .append(setting(
                        "unix_socket_directories", files.socketDirectory().toString()))
                .append(setting("unix_socket_permissions", "0700"))
                .append(setting("unix_socket_group", ""));
    }

    /**
     * Appends the recovery and replication parameters. After a crash the server exits instead of restarting itself, so
     * that the agent detects the crash immediately and decides what to do.
     */
    private static void appendRecovery(StringBuilder text, int majorVersion) {
        text.append(setting("restart_after_crash", "off"))
                .append(setting("fsync", "on"))
                .append(setting("full_page_writes", "on"))
                .append(setting("data_sync_retry", "off"))
                .append(setting("wal_log_hints", "on"))
                .append(setting("hot_standby", "on"))
                .append(setting("synchronous_standby_names", SyncList.blocked()))
                .append(setting("restore_command", ""))
                .append(setting("recovery_target", ""))
                .append(setting("recovery_target_lsn", ""))
                .append(setting("recovery_target_name", ""))
                .append(setting("recovery_target_time", ""))
                .append(setting("recovery_target_xid", ""))
                .append(setting("recovery_target_timeline", "latest"));
        if (majorVersion <= LAST_WITH_TRIGGER_FILE) {
            text.append(setting("promote_trigger_file", ""));
        }
        if (MajorVersions.hasFailoverSlots(majorVersion)) {
            text.append(setting("sync_replication_slots", "off")).append(setting("synchronized_standby_slots", ""));
        }
    }

    private void appendIncludes(StringBuilder text, int majorVersion) {
        text.append("\n# Parameters that the agent changes at each start and while the server runs.\n");
        text.append(include("include_if_exists", files.listeners()));
        text.append(include("include_if_exists", files.timeouts()));
        if (MajorVersions.hasFailoverSlots(majorVersion)) {
            text.append(include("include_if_exists", files.standbySlots()));
            text.append(include("include_if_exists", files.slotSynchronization()));
        }
        for (var file : List.of(
                files.minimums(),
                files.upstream(),
                files.standbys(),
                files.epoch(),
                files.admission(),
                files.reload())) {
            text.append(include("include", file));
        }
    }

    private static String include(String directive, Path file) {
        return directive + " = " + ConfigText.quoted(file.toString()) + "\n";
    }
}
