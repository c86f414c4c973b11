package io.quorate.agent.postgres.rejoin;

import io.quorate.agent.postgres.access.ConfigText;
import io.quorate.agent.postgres.access.ServerFiles;
import io.quorate.agent.postgres.access.ServerSession;
import io.quorate.agent.postgres.config.ServerContext;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * The configuration of the servers that pg_upgrade starts: only what the data need, so that neither release meets a setting that it does not know.
 * The old one's WAL that has to go into an archive waits there until the server proper runs again; the new one's begins after the upgrade. They let in whoever reaches their socket, and that is PostgreSQL's own user.
 */
final class BareConfig {
    private static final String NAMES = "SELECT name, setting FROM pg_settings WHERE name IN"
            + " ('archive_mode', 'shared_preload_libraries', 'max_connections', 'max_locks_per_transaction', 'max_prepared_transactions', 'max_worker_processes', 'max_replication_slots', 'track_commit_timestamp', 'dynamic_library_path')";

    private static final String ARCHIVE = "archive_mode";

    private final ServerContext on;

    BareConfig(ServerContext on) {
        this.on = on;
    }

    static Path ofOld(ServerFiles files) {
        return files.state().resolve("upgrade.conf");
    }

    static Path ofNew(ServerFiles files) {
        return files.state().resolve("upgrade_new.conf");
    }

    private static Path hba(ServerFiles files) {
        return files.state().resolve("upgrade_hba.conf");
    }

    static void remove(ServerContext on) throws IOException {
        on.writer().delete(ofOld(on.files()));
        on.writer().delete(ofNew(on.files()));
        on.writer().delete(hba(on.files()));
    }

    void write(ServerSession present) throws IOException, SQLException {
        Path hba = hba(on.files());
        on.writer().write(hba, "local all all trust\n");
        StringBuilder ofNew = new StringBuilder("# For the moments of an upgrade.\n");
        ofNew.append(ConfigText.setting("hba_file", hba.toString()));
        // An apply worker would confirm changes to its publisher that the new data may not get.
        ofNew.append(ConfigText.setting("max_logical_replication_workers", "0"));
        StringBuilder archive = new StringBuilder();
        for (List<Optional<String>> row : present.rows(NAMES)) {
            String name = row.get(0).orElseThrow();
            // Without an archive_command nothing would ever remove the WAL of all that is restored.
            (name.equals(ARCHIVE) ? archive : ofNew)
                    .append(ConfigText.setting(name, row.get(1).orElse("")));
        }
        on.writer().write(ofNew(on.files()), ofNew.toString());
        on.writer().write(ofOld(on.files()), ofNew.toString() + archive);
    }
}
