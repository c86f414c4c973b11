package io.quorate.agent.feature.upgrade;

import io.quorate.agent.os.FileTree;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.staging.UpgradeServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a temporary server before or after pg_upgrade, in the way that pg_upgrade does: on a private socket, and in binary
 * upgrade mode, which has no autovacuum. The data is not at the data directory's path, and has no fence.
 */
final class UpgradeServer {
    private final ServerContext context;
    private final PostgresPrograms programs;
    private final ServerFiles files;
    private final Path config;

    /** Uses the running server. */
    @FunctionalInterface
    interface Work {
        void run(ServerSessions sessions) throws SQLException, OperationFailed;
    }

    private UpgradeServer(ServerContext context, PostgresPrograms programs, Path data, Path config) {
        this.context = context;
        this.programs = programs;
        this.files = new ServerFiles(data, context.files().state().resolve("upg"));
        this.config = config;
    }

    static UpgradeServer ofOldData(ServerContext context, Path data) {
        return new UpgradeServer(
                context, context.programs(), data, UpgradeServerConfig.oldServerConfig(context.files()));
    }

    static UpgradeServer ofNewData(ServerContext context, PostgresPrograms programs, Path data) {
        return new UpgradeServer(context, programs, data, UpgradeServerConfig.newServerConfig(context.files()));
    }

    /**
     * Starts the server, does the work, and shuts the server down cleanly. The caller kills the server after a failure.
     *
     * @param purpose describes the work for error messages, as in "check the logical slots"
     */
    void run(String purpose, Deadline deadline, Work work) throws IOException, OperationFailed, InterruptedException {
        context.writer().makeDirectory(files.state());
        context.writer().makeDirectory(files.socketDirectory());
        String options = "-b -p " + context.settings().port() + " " + UpgradeServerConfig.options(config)
                + " -c listen_addresses='' -c unix_socket_permissions=0700 -c unix_socket_directories='"
                + files.socketDirectory() + "' -c max_slot_wal_keep_size=-1";
        pgCtl(purpose, deadline, "start", "-l", log().toString(), "-o", options);
        try {
            work.run(new ServerSessions(context.settings(), files, new Problems()));
        } catch (SQLException e) {
            throw new OperationFailed("could not " + purpose, e);
        } finally {
            pgCtl(purpose, deadline, "stop", "-m", "fast");
            FileTree.remove(files.state());
        }
    }

    private void pgCtl(String purpose, Deadline deadline, String... action)
            throws OperationFailed, InterruptedException {
        List<String> arguments = new ArrayList<>(List.of(action));
        arguments.addAll(List.of("-D", files.data().toString(), "-w", "-t", "600"));
        // Unlike the other ways to run pg_ctl, this one marks the server as a program that must not be left over.
        ProgramRun run = programs.runIn(files.state(), "pg_ctl", arguments, deadline);
        if (!run.isSuccess()) {
            throw new OperationFailed("could not " + action[0] + " a temporary server to " + purpose + ": pg_ctl "
                    + run.summary() + "; see " + log());
        }
    }

    private Path log() {
        return files.state().resolve("server.log");
    }
}
