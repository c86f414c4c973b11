package io.quorate.agent.postgres.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.feature.backup.ServerBackups;
import io.quorate.agent.feature.backup.model.RepositoryHealth;
import io.quorate.agent.feature.reconcile.ServerRepair;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.backup.BackupPlan;
import io.quorate.agent.postgres.backup.StoredBackup;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.wal.WalSegments;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** A primary that archives to a pgBackRest repository, for tests that damage the repository or the data. */
public final class BackedUpServer implements AutoCloseable {
    public static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    static final String STANZA = "test";

    public final TestServers servers;
    public final TestServer primary;
    public final Path repository;
    public final Path config;
    public final BackupPlan plan;
    private final Map<LocalPostgresServer, ServerRepair> upkeeps = new HashMap<>();
    private final Map<LocalPostgresServer, ServerBackups> backups = new HashMap<>();

    public BackedUpServer() throws IOException {
        this(2);
    }

    public BackedUpServer(int nodes) throws IOException {
        servers = TestServers.create(nodes);
        primary = servers.node(0);
        repository = directory("repository");
        config = servers.root().resolve("pgbackrest.conf");
        plan = BackupPlan.of(parameters()).orElseThrow();
    }

    public Map<String, String> parameters() {
        return Map.of("backup.stanza", STANZA, "backup.config", config.toString());
    }

    public Path directory(String name) throws IOException {
        Path directory = servers.root().resolve(name);
        TestServers.makeDirectory(directory);
        return directory;
    }

    /** Returns the start of a configuration file that keeps pgBackRest's locks and logs within the test. */
    public String globalSection(String host) throws IOException {
        return "[global]\ncompress-type=lz4\nlog-level-file=off\nlock-path=" + directory(host + "-locks")
                + "\nspool-path=" + directory(host + "-spool") + "\n";
    }

    /** Starts the server with a directory as its repository and creates the stanza. */
    public void start(String options) throws IOException, InterruptedException {
        startWithoutStanza("repo1-path=" + repository + "\n" + options);
        assertThat(backups().createStanza(plan, LIMIT)).startsWith("created stanza");
    }

    public void startWithoutStanza(String options) throws IOException {
        Files.writeString(config, globalSection("node") + options);
        Files.writeString(
                primary.settings().userConfig(),
                "archive_mode = on\narchive_command = 'test -e " + servers.root() + "/drop-wal || pgbackrest "
                        + String.join(" ", plan.locationOptions())
                        + " --pg1-path=\"${PGDATA:-$(pwd -P)}\" archive-push \"%p\"'\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        primary.done(primary.server().initialise(LIMIT));
        primary.done(primary.server().startFenced(LIMIT));
        servers.promote(primary, 2);
        primary.execute("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 5000)");
    }

    public void configure(String options) throws IOException {
        Files.writeString(config, options, StandardOpenOption.APPEND);
    }

    /** Returns the same instance until the agent restarts, as the real agent does. */
    private ServerRepair upkeep() {
        return upkeeps.computeIfAbsent(primary.server(), server -> primary.upkeep());
    }

    public ServerBackups backups() {
        return backups.computeIfAbsent(primary.server(), server -> primary.backups());
    }

    public String backUp(String type) throws IOException, InterruptedException {
        return backups()
                .runBackup(plan, Set.of(), Optional.of(type), phase -> {}, LIMIT)
                .orElseThrow();
    }

    public Optional<String> backUpIfDue() throws IOException, InterruptedException {
        return backups().runBackup(plan, Set.of(), Optional.empty(), phase -> {}, LIMIT);
    }

    public String verify() throws IOException, InterruptedException {
        return backups().verify(plan, phase -> {}, LIMIT);
    }

    /** Waits until the agent has recorded how far PostgreSQL has archived, then inspects the repository. */
    public RepositoryHealth inspect() throws IOException, InterruptedException {
        servers.await(this::isArchiveCaughtUp, () -> "the archiver has no file left");
        return inspectAtOnce();
    }

    /** Waits until no file is left to archive. PostgreSQL pauses for a minute after three failures, so a new segment wakes it. */
    public void awaitArchiver() {
        var _ = completeSegment();
        servers.await(
                () -> primary.query("SELECT name FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'")
                        .isEmpty(),
                () -> "the archiver has no file left");
    }

    public RepositoryHealth inspectAtOnce() throws IOException, InterruptedException {
        List<RepositoryHealth> results = new ArrayList<>();
        backups().inspect(plan, Set.of(), results::add, LIMIT);
        return results.get(0);
    }

    private boolean isArchiveCaughtUp() {
        try {
            ServerArchive archive = upkeep().archive();
            var _ = archive.poll(List.of(), LIMIT);
            long timeline = Long.parseLong(
                    primary.query("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)")
                            .get(0),
                    16);
            return new WalSegments(primary.dataFile("pg_wal"))
                            .firstUnarchived(name -> true)
                            .isEmpty()
                    && archive.mark()
                            .filter(mark -> mark.timeline().number() == timeline)
                            .isPresent();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    public List<StoredBackup> list() throws IOException, InterruptedException {
        return backups().list(plan, LIMIT).all();
    }

    /** Writes into a segment, completes it and returns its name. */
    String completeSegment() {
        primary.execute("INSERT INTO t SELECT max(id) + 1 FROM t");
        return primary.completeSegment();
    }

    public String archiveSegment() {
        String segment = completeSegment();
        servers.await(
                () -> Files.exists(primary.dataFile("pg_wal/archive_status/" + segment + ".done")),
                () -> segment + " is archived");
        return segment;
    }

    /** Makes {@code archive_command} report success without archiving, like {@code /bin/true}. */
    public void dropWal(boolean isDropped) throws IOException {
        Path marker = servers.root().resolve("drop-wal");
        if (isDropped) {
            Files.createFile(marker);
        } else {
            Files.delete(marker);
        }
    }

    /** Returns the first file in the repository whose name starts with this prefix. */
    public Path file(String directory, String prefix) throws IOException {
        try (Stream<Path> all = Files.walk(repository.resolve(directory))) {
            return all.filter(Files::isRegularFile)
                    .filter(file -> file.getFileName().toString().startsWith(prefix))
                    .filter(file -> !file.toString().endsWith(".backup"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    /** Overwrites a few bytes of a leaf page of the table's index, and returns the index's file. */
    public String damageIndex() throws IOException {
        primary.execute("CHECKPOINT");
        String path = primary.query("SELECT pg_relation_filepath('t_pkey')").get(0);
        try (RandomAccessFile file = new RandomAccessFile(primary.dataFile(path).toFile(), "rw")) {
            file.seek(2 * 8192 + 4000);
            file.write("XXXXXXXXXXXXXXXX".getBytes(StandardCharsets.US_ASCII));
        }
        return path;
    }

    public List<String> asServerUser(String... command) {
        List<String> all = new ArrayList<>(primary.account().commandPrefix());
        all.addAll(List.of(command));
        return all;
    }

    public void run(String... command) throws IOException, InterruptedException {
        ProgramRun run = new Programs().run(asServerUser(command), Map.of(), LIMIT);
        assertThat(run.isSuccess()).as(run.summary()).isTrue();
    }

    @Override
    public void close() throws IOException {
        servers.close();
    }
}
