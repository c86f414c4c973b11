package io.quorate.agent.feature.upgrade.check;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.os.SmallFiles;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.ConfigText;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.PostgresPrograms;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.rejoin.RetainedRejoinData;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.staging.ReplacementDirectories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * An empty, temporary server of the version that the cluster is to be upgraded to. The checks query it instead of
 * keeping lists of what each version has removed, so they also see how this node's installation was built. It listens
 * on a private socket only.
 */
final class UpgradeCheckServer {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
    private static final String FATAL = "FATAL:";

    private final ServerContext context;
    private final PostgresPrograms programs;
    private final ServerFiles files;
    private final ServerProcesses processes;

    UpgradeCheckServer(ServerContext context, PostgresPrograms programs) {
        this.context = context;
        this.programs = programs;
        // Each start of the node removes what an interrupted check has left in this data directory.
        this.files = new ServerFiles(
                context.files().upgrading(), context.files().state().resolve("new"));
        this.processes = new DataDirectoryProcesses(files.data());
    }

    void create(Deadline deadline) throws IOException, OperationFailed, InterruptedException {
        stop();
        ReplacementDirectories.clear(context);
        context.writer().makeDirectory(files.data());
        context.writer().makeDirectory(files.state());
        context.writer().makeDirectory(files.socketDirectory());
        var _ = programs.output(
                "initdb",
                List.of(
                        "--pgdata=" + files.data(),
                        "--username=" + context.settings().superuser(),
                        "--encoding=UTF8",
                        "--locale=C",
                        "--auth-local=trust",
                        "--auth-host=reject",
                        "--no-sync"),
                deadline);
    }

    /**
     * Starts the server behind the fence, with these values of shared_preload_libraries and dynamic_library_path. Returns the server's
     * error if it does not start.
     */
    Optional<String> start(String libraries, String libraryPath, Deadline deadline)
            throws IOException, OperationFailed, InterruptedException {
        context.writer().writeForThisRun(hba(), "local all all trust\n");
        context.writer()
                .writeForThisRun(
                        files.data().resolve(ServerFiles.AUTO_CONFIG),
                        ConfigText.setting("hba_file", hba().toString())
                                + ConfigText.setting("listen_addresses", "")
                                + ConfigText.setting(
                                        "port",
                                        String.valueOf(context.settings().port()))
                                + ConfigText.setting(
                                        "unix_socket_directories",
                                        files.socketDirectory().toString())
                                + ConfigText.setting("shared_buffers", "16MB")
                                + ConfigText.setting("fsync", "off")
                                + ConfigText.setting("logging_collector", "off")
                                + ConfigText.setting("dynamic_library_path", libraryPath)
                                + ConfigText.setting("shared_preload_libraries", libraries));
        Path log = files.data().resolve("trial.log");
        Files.deleteIfExists(log);
        new StandingFence(files.data()).restore();
        ProgramRun run = programs.run(
                "pg_ctl",
                List.of("start", "-D", files.data().toString(), "-w", "-t", "600", "-l", log.toString()),
                deadline);
        if (run.isSuccess()) {
            return Optional.empty();
        }
        String logged = Files.exists(log) ? new String(SmallFiles.readAllBytes(log), StandardCharsets.UTF_8) : "";
        return logged.lines()
                .filter(line -> line.contains(FATAL))
                .map(line ->
                        line.substring(line.indexOf(FATAL) + FATAL.length()).strip())
                .findFirst()
                .or(() -> Optional.of("pg_ctl " + run.summary()));
    }

    /** Promotes the started server through the fence, as the upgraded primary will be. */
    void promote(int majorVersion, Deadline deadline) throws IOException, OperationFailed {
        StandingFence fence = new StandingFence(files.data());
        fence.lockForPromotion();
        fence.lower(MajorVersions.promotionRemovesRecoverySignal(majorVersion));
        String failure = "could not promote a temporary PostgreSQL " + majorVersion + " server through the fence";
        try (ServerSession session = open(deadline)) {
            if (!session.isTrue("SELECT pg_promote()")) {
                throw new OperationFailed(failure + " within a minute");
            }
        } catch (SQLException e) {
            throw new OperationFailed(failure, e);
        }
        fence.unlockStarts();
    }

    ServerSession open(Deadline deadline) throws SQLException {
        return new ServerSessions(context.settings(), files, new Problems()).openNew(deadline);
    }

    /** Returns the errors that this node's pg_hba.conf has in the new version. No further session can be opened afterwards. */
    List<String> hbaErrors(ServerSession session) throws IOException, SQLException {
        context.writer()
                .writeForThisRun(hba(), SmallFiles.readAllBytes(context.files().hba()));
        // A rule with a type was accepted, and its error is only a note, for example that this server has no TLS.
        return UpgradeFindings.column(
                session,
                "SELECT 'line ' || line_number || ': ' || error FROM pg_hba_file_rules WHERE error IS NOT NULL AND type IS NULL");
    }

    /** Returns the temporary pg_hba.conf. It is next to the real file, because included files are relative to it. */
    private Path hba() {
        return context.files().state().resolve("upgrade_trial_hba.conf");
    }

    /**
     * Runs a statement and returns the server's error, if there is one. A lost connection is not such an error, and is
     * thrown.
     */
    static Optional<String> errorOf(ServerSession session, String statement) throws SQLException {
        try {
            session.execute(statement);
            return Optional.empty();
        } catch (PSQLException e) {
            ServerErrorMessage error = e.getServerErrorMessage();
            if (error == null || ServerSession.isTimeout(e) || session.isClosed()) {
                throw e;
            }
            return Optional.of(String.valueOf(error.getMessage()));
        }
    }

    /** Stops the server and removes its files. */
    void remove() throws IOException, OperationFailed, InterruptedException {
        stop();
        ReplacementDirectories.clear(context);
        context.writer().delete(hba());
        if (Files.exists(files.state())) {
            RetainedRejoinData.remove(files.state());
        }
    }

    /** Stops the server. It tries pg_ctl first, because a killed server leaves its shared memory behind. */
    private void stop() throws OperationFailed, InterruptedException {
        if (processes.postmaster().isPresent()) {
            var _ = programs.run(
                    "pg_ctl",
                    List.of("stop", "-D", files.data().toString(), "-m", "immediate", "-w"),
                    Deadline.in(STOP_TIMEOUT));
        }
        if (!processes.killAll(STOP_TIMEOUT)) {
            throw new OperationFailed("could not stop the temporary server in " + files.data());
        }
    }
}
