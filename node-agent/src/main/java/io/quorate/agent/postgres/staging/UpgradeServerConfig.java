package io.quorate.agent.postgres.staging;

import io.quorate.agent.core.server.InitdbConfig;
import io.quorate.agent.os.RawText;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.repair.OutputPlugins;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Writes the configuration of the temporary servers that pg_upgrade starts. It contains only what the data needs, so
 * that neither major version encounters an unknown parameter. WAL of the old server that must be archived waits until
 * the regular server runs again; archiving for the new server begins after the upgrade. Both servers trust every
 * connection on their socket, which only PostgreSQL's operating system user can access.
 */
public final class UpgradeServerConfig {
    private static final String NAMES = "SELECT name, setting FROM pg_settings WHERE name IN"
            + " ('archive_mode', 'shared_preload_libraries', 'max_connections', 'max_locks_per_transaction', 'max_prepared_transactions', 'max_worker_processes', 'max_replication_slots', 'track_commit_timestamp', 'dynamic_library_path',"
            + " 'wal_level', 'max_wal_senders') OR (name = '" + OutputPlugins.ALLOWED
            + "' AND source = 'configuration file')";

    private static final String ARCHIVE = "archive_mode";

    /**
     * The parameter that limits the replication origins since PostgreSQL 18, instead of max_replication_slots. Its
     * default is 10.
     */
    private static final String ORIGINS = "max_active_replication_origins";

    private static final int FIRST_WITH_ORIGINS = 18;

    private static final String ORIGIN_LIMIT =
            "SELECT setting FROM pg_settings WHERE name = 'max_replication_slots' AND setting::int > 10"
                    + " AND current_setting('" + ORIGINS
                    + "', true) IS NULL AND EXISTS (SELECT FROM pg_replication_origin)";

    private final ServerContext context;

    public UpgradeServerConfig(ServerContext context) {
        this.context = context;
    }

    public static Path oldServerConfig(ServerFiles files) {
        return files.state().resolve("upgrade.conf");
    }

    public static Path newServerConfig(ServerFiles files) {
        return files.state().resolve("upgrade_new.conf");
    }

    /**
     * Returns the command-line options of a temporary server, which take precedence over postgresql.auto.conf. An apply
     * worker would confirm changes to its publisher that may not reach the new data.
     */
    public static String options(Path config) {
        return "-c config_file='" + config + "' -c max_logical_replication_workers=0";
    }

    private static Path hba(ServerFiles files) {
        return files.state().resolve("upgrade_hba.conf");
    }

    static void remove(ServerContext context) throws IOException {
        context.writer().delete(oldServerConfig(context.files()));
        context.writer().delete(newServerConfig(context.files()));
        context.writer().delete(hba(context.files()));
    }

    public void write(ServerSession present, int targetVersion) throws IOException, SQLException {
        Path hba = hba(context.files());
        context.writer().write(hba, "local all all trust\n");
        StringBuilder newServerConfig = new StringBuilder("# Temporary configuration, used only during an upgrade.\n");
        newServerConfig.append(ConfigText.setting("hba_file", hba.toString()));
        InitdbConfig.walSizesFor(WalSegments.segmentSize(present))
                .forEach((name, value) -> newServerConfig.append(ConfigText.setting(name, value)));
        StringBuilder archive = new StringBuilder();
        for (List<Optional<String>> row : present.rows(NAMES)) {
            String name = row.get(0).orElseThrow();
            // Only the old server gets archive_mode. Without an archive_command, nothing would ever remove the WAL that
            // the new server writes while the schema is restored.
            (name.equals(ARCHIVE) ? archive : newServerConfig)
                    .append(ConfigText.setting(name, row.get(1).orElse("")));
        }
        context.writer().write(oldServerConfig(context.files()), newServerConfig.toString() + archive);
        originLimit(present, targetVersion)
                .ifPresent(limit -> newServerConfig.append(ConfigText.setting(ORIGINS, limit)));
        context.writer().write(newServerConfig(context.files()), newServerConfig.toString());
    }

    /**
     * Returns the value of max_active_replication_origins that keeps the current limit, or empty if the default is
     * enough.
     */
    public static Optional<String> originLimit(ServerSession present, int targetVersion) throws SQLException {
        return targetVersion < FIRST_WITH_ORIGINS
                ? Optional.empty()
                : present.rows(ORIGIN_LIMIT).stream().findFirst().flatMap(row -> row.get(0));
    }

    /**
     * Adds max_active_replication_origins to postgresql.auto.conf of the new data. The operator cannot set it
     * beforehand, because the old version rejects it.
     */
    public void keepOriginLimit(Path data) throws IOException {
        Path file = data.resolve(ServerFiles.AUTO_CONFIG);
        for (String line : ConfigText.lines(RawText.read(newServerConfig(context.files())))) {
            if (ConfigText.nameIn(line).equals(Optional.of(ORIGINS))) {
                context.writer().write(file, RawText.bytes(RawText.read(file) + "\n" + line));
            }
        }
    }
}
