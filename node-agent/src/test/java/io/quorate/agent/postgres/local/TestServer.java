package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.agent.core.fencing.StandingFence;
import io.quorate.agent.core.observation.ServerObservation;
import io.quorate.agent.core.observation.UpstreamAnswer;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.core.server.InitdbConfig;
import io.quorate.agent.core.server.ResponseTimeouts;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.core.server.Upstream;
import io.quorate.agent.feature.backup.ServerBackups;
import io.quorate.agent.feature.backup.engine.BackupChoice;
import io.quorate.agent.feature.reconcile.ServerRepair;
import io.quorate.agent.feature.settings.NodeSettings;
import io.quorate.agent.feature.upgrade.LocalUpgrade;
import io.quorate.agent.feature.upgrade.model.MajorUpgrade;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LeftOverPrograms;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.os.ServerProcesses;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.config.EpochSetting;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.datadir.ServerFiles;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin;
import io.quorate.agent.postgres.format.MajorVersions;
import io.quorate.agent.postgres.monitor.DataDirectoryOwnership;
import io.quorate.agent.postgres.rejoin.CloneSettings;
import io.quorate.agent.postgres.rejoin.SourceAgent;
import io.quorate.agent.postgres.session.ServerSession;
import io.quorate.agent.postgres.session.ServerSessions;
import io.quorate.agent.postgres.session.UpstreamConfig;
import io.quorate.consensus.model.Epoch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The PostgreSQL server of one node in a test. Provides the adapter under test and direct access that bypasses it (SQL,
 * PostgreSQL programs, files).
 */
public final class TestServer {
    private static final Duration SQL_LIMIT = Duration.ofSeconds(30);
    private static final int LOG_TAIL = 4000;
    private static final Duration PROGRAM_LIMIT = Duration.ofSeconds(60);

    private ServerConfig settings;
    private final ServerAccount account;
    private final ServerProcesses processes;
    private final ServerFiles files;
    private final SourceAgent otherAgents;
    private LocalPostgresServer server;

    TestServer(ServerConfig settings, ServerAccount account, SourceAgent otherAgents) {
        this.otherAgents = otherAgents;
        this.settings = settings;
        this.account = account;
        this.processes = new DataDirectoryProcesses(settings.data());
        this.files = new ServerFiles(settings.data(), settings.state());
        this.server = connected(new LocalPostgresServer(settings, account, processes, ownData()));
    }

    private LocalPostgresServer connected(LocalPostgresServer adapter) {
        adapter.undecidedRelations().askThrough(otherAgents);
        return adapter;
    }

    private DataDirectoryOwnership ownData() {
        return DataDirectoryOwnership.in(settings.data(), settings.state(), true);
    }

    public LocalPostgresServer server() {
        return server;
    }

    public NodeSettings nodeSettings() {
        return new NodeSettings(server.context(), server.ownData()::isForeign);
    }

    public ServerRepair upkeep() {
        return new ServerRepair(server.context());
    }

    public ServerBackups backups() {
        return new ServerBackups(server.context());
    }

    public MajorUpgrade upgrade() {
        return new LocalUpgrade(server.context(), server.isPreparingReplacement());
    }

    /** Observes the server, and retries if it answers late. See {@link TestServers#observe}. */
    public ServerObservation observe() {
        return TestServers.observe(server);
    }

    /**
     * Queries the upstream, and repeats the query as the agent does if the standby seemed to be replaying. An idle
     * startup process wakes up every 100 ms to look for WAL, and reports no wait event during that time.
     */
    public UpstreamAnswer queryUpstream(Upstream upstream) {
        return await().atMost(TestServers.OPERATION_LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .until(
                        () -> done(server.queryUpstream(upstream, TestServers.OPERATION_LIMIT)),
                        answer -> !answer.reason().contains("only after it has replayed its local WAL"));
    }

    public ServerConfig settings() {
        return settings;
    }

    public ServerAccount account() {
        return account;
    }

    public ServerProcesses processes() {
        return processes;
    }

    /** Returns this node as an upstream that other nodes can connect to. */
    public Upstream asUpstream() {
        return asUpstreamAt(settings.port());
    }

    /** Returns this node as an upstream that is reached through a relay on the given local port. */
    public Upstream asUpstreamAt(int port) {
        return new Upstream(settings.node(), settings.host(), port, epoch());
    }

    /** Returns the epoch of the last primary that this server followed or was. */
    public Epoch epoch() {
        try {
            return EpochSetting.lastIn(files.epoch());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Replaces the adapter, as an agent restart would. The server keeps running. */
    public LocalPostgresServer restartAgent() {
        server.close();
        server = connected(new LocalPostgresServer(settings, account, processes, ownData()));
        return server;
    }

    /** Opens a superuser session over the private socket, as the agent does. */
    public ServerSession openSession() throws SQLException {
        return new ServerSessions(settings, files, new Problems()).open(Deadline.in(SQL_LIMIT));
    }

    /** Restarts the agent with a hook that can simulate an agent crash between two steps. */
    public LocalPostgresServer restartAgent(UnfinishedRejoin.Hook hook) {
        server.close();
        server = connected(new LocalPostgresServer(
                settings, account, processes, ownData(), new CloneSettings(BackupChoice::newest, 0), hook));
        return server;
    }

    /** Restarts the agent with a different quota for WAL that rewinds discard, or with different binaries. */
    public LocalPostgresServer restartAgent(long divergentWalQuota, Path binaries) {
        return restartAgent(divergentWalQuota, binaries, UnfinishedRejoin.Hook.NONE);
    }

    public LocalPostgresServer restartAgent(long divergentWalQuota, Path binaries, UnfinishedRejoin.Hook hook) {
        server.close();
        ServerConfig changed = new ServerConfig(
                settings.cluster(),
                settings.node(),
                binaries,
                settings.data(),
                settings.state(),
                settings.host(),
                settings.port(),
                settings.userConfig(),
                settings.userHba(),
                settings.superuser(),
                settings.secrets(),
                settings.applicationRole(),
                settings.applicationDatabase(),
                settings.createsApplication(),
                divergentWalQuota,
                settings.reserved(),
                Optional.empty(),
                ResponseTimeouts.DEFAULT,
                settings.roleHook(),
                settings.log(),
                settings.localClients(),
                settings.initdb());
        server = connected(
                new LocalPostgresServer(changed, account, processes, ownData(), CloneSettings.WITHOUT_BACKUPS, hook));
        return server;
    }

    /** Restarts the agent with different response timeouts. */
    public LocalPostgresServer restartAgent(ResponseTimeouts timeouts) {
        return restartAgent(timeouts, settings.log());
    }

    /** Restarts the agent with a different destination for the server log. */
    public LocalPostgresServer restartAgent(ServerLogConfig log) {
        return restartAgent(settings.timeouts(), log);
    }

    private LocalPostgresServer restartAgent(ResponseTimeouts timeouts, ServerLogConfig log) {
        server.close();
        server = connected(
                new LocalPostgresServer(with(timeouts, log, settings.initdb()), account, processes, ownData()));
        return server;
    }

    /** Restarts the agent with initdb settings that also apply after later restarts. */
    public void configure(InitdbConfig initdb) {
        settings = with(settings.timeouts(), settings.log(), initdb);
        restartAgent();
    }

    private ServerConfig with(ResponseTimeouts timeouts, ServerLogConfig log, InitdbConfig initdb) {
        return new ServerConfig(
                settings.cluster(),
                settings.node(),
                settings.binaries(),
                settings.data(),
                settings.state(),
                settings.host(),
                settings.port(),
                settings.userConfig(),
                settings.userHba(),
                settings.superuser(),
                settings.secrets(),
                settings.applicationRole(),
                settings.applicationDatabase(),
                settings.createsApplication(),
                settings.divergentWalQuota(),
                settings.reserved(),
                settings.certificate(),
                timeouts,
                settings.roleHook(),
                log,
                settings.localClients(),
                initdb);
    }

    /** Returns the incarnation of the data directory, as a newly started agent would report it. */
    public Optional<String> incarnation() {
        return ServerContext.of(settings, account, processes).incarnation().read();
    }

    /**
     * Returns the PIDs of the programs that modify the data directory for an agent, whether or not that agent still
     * runs.
     */
    public List<Long> programs() {
        return new LeftOverPrograms(files.data()).all();
    }

    /** Runs a query as the superuser over the private socket and returns the first column of every row. */
    public List<String> query(String sql) {
        return queryIn(UpstreamConfig.DATABASE, sql);
    }

    public List<String> queryIn(String database, String sql) {
        try (ServerSession session =
                new ServerSessions(settings, files, new Problems()).open(database, Deadline.in(SQL_LIMIT))) {
            session.execute("SET search_path = public");
            return session.rows(sql).stream().map(row -> row.get(0).orElse("")).toList();
        } catch (SQLException e) {
            throw new AssertionError(settings.node() + ": " + sql + ": " + e.getMessage() + "\n" + endOfLog(), e);
        }
    }

    /** Corrupts the promise file so that it cannot be read. */
    void corruptPromise() {
        try {
            Files.writeString(files.promise(), "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Completes the current WAL segment and returns its name. The result of pg_switch_wal would not do: the checkpoint
     * after a promotion can switch just before it, and PostgreSQL 17 and later then name the next segment.
     */
    public String completeSegment() {
        String name =
                query("SELECT pg_walfile_name(pg_create_restore_point('test'))").get(0);
        execute("SELECT pg_switch_wal()");
        return name;
    }

    /** Runs statements without a result as the superuser over the private socket. */
    public void execute(String sql) {
        executeIn(UpstreamConfig.DATABASE, sql);
    }

    public void executeIn(String database, String sql) {
        try (ServerSession session =
                new ServerSessions(settings, files, new Problems()).open(database, Deadline.in(SQL_LIMIT))) {
            session.execute("SET search_path = public");
            session.execute(sql);
        } catch (SQLException e) {
            throw new AssertionError(settings.node() + ": " + sql + ": " + e.getMessage() + "\n" + endOfLog(), e);
        }
    }

    /** Opens a TCP connection with the application's role and password. */
    public Connection connectAsApplication() throws SQLException, IOException {
        return connectAsApplication("");
    }

    /** Opens an application connection with additional properties, each preceded by an ampersand. */
    public Connection connectAsApplication(String properties) throws SQLException, IOException {
        String password = Files.readString(settings.secrets().resolve("application.password"))
                .strip();
        return DriverManager.getConnection(
                "jdbc:postgresql://" + settings.host() + ":" + settings.port() + "/" + settings.applicationDatabase()
                        + "?connectTimeout=10&socketTimeout=120" + properties,
                settings.applicationRole(),
                password);
    }

    /** Runs a query as the application and returns the first column of every row. */
    public List<String> queryAsApplication(String sql) throws SQLException, IOException {
        try (Connection connection = connectAsApplication();
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(sql)) {
            List<String> values = new ArrayList<>();
            while (result.next()) {
                values.add(result.getString(1));
            }
            return values;
        }
    }

    /** Runs a PostgreSQL program as an operator on the machine would. */
    public ProgramRun runManually(String tool, String... arguments) {
        return runManually(Map.of(), tool, arguments);
    }

    /** Runs a PostgreSQL program as an operator with the given environment variables would. */
    public ProgramRun runManually(Map<String, String> environment, String tool, String... arguments) {
        List<String> command = new ArrayList<>(account.commandPrefix());
        command.add(settings.binaries().resolve(tool).toString());
        command.addAll(List.of(arguments));
        try {
            return new Programs().run(command, environment, PROGRAM_LIMIT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while " + tool + " was running", e);
        }
    }

    public String endOfLog() {
        String log = log();
        return log.substring(Math.max(0, log.length() - LOG_TAIL));
    }

    /** Returns the server log, which is empty until the server has been started. */
    public String log() {
        try {
            byte[] bytes = Files.exists(files.log()) ? Files.readAllBytes(files.log()) : new byte[0];
            return new String(bytes, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public Path dataFile(String name) {
        return settings.data().resolve(name);
    }

    /** Returns the value of a successful operation. Otherwise fails the test with the reason and the server log. */
    public <T> T done(ActionResult<T> result) {
        if (result instanceof ActionResult.Done<T> done) {
            return done.value();
        }
        throw new AssertionError(settings.node() + ": " + result + "\n" + endOfLog());
    }

    /** Asserts that the operation failed and returns the reason. */
    public String failed(ActionResult<?> result) {
        assertThat(result).isInstanceOf(ActionResult.Failed.class);
        return ((ActionResult.Failed<?>) result).reason();
    }

    void close() {
        server.close();
    }

    /** Lowers the fence as the agent does before a promotion. */
    public void lowerFence() throws IOException {
        StandingFence fence = new StandingFence(settings().data());
        fence.lockForPromotion();
        fence.lower(MajorVersions.promotionRemovesRecoverySignal(
                DataDirectoryProbe.majorVersion(settings().data()).orElseThrow()));
    }

    /** Suspends the checkpointer, and returns its PID. From version 19 on, a promotion would wait for it. */
    public long suspendCheckpointer() throws IOException {
        long pid = Long.parseLong(query("SELECT pid::text FROM pg_stat_activity WHERE backend_type = 'checkpointer'")
                .get(0));
        StandInServer.signal("-STOP", pid);
        return pid;
    }
}
