package io.quorate.deploy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The pgBackRest repository of a cluster, with helpers for manual restores as a DBA would run them. Closing it removes
 * the repository and all restored data.
 */
public final class BackupRepository implements AutoCloseable {
    /**
     * Backups and restores load the machine heavily. The long lease ensures that only an injected fault makes it
     * expire.
     */
    public static final Map<String, String> LONG_LEASE = Map.of("QUORATE_LEASE_DURATION", "15s");

    private static final Duration LONG = Duration.ofMinutes(5);

    /** Used only in the name of the Unix socket, because the restored server does not listen on TCP. */
    private static final String PORT = "5999";

    private final LocalCluster cluster;
    private final Path folder;
    private final Path repository;
    private final Path programs = LocalCluster.postgresPrograms();

    /** The stanza name is unique per process, because pgBackRest locks are machine-wide per stanza. */
    private final String stanza = "test-" + ProcessHandle.current().pid();

    private String database = "";

    public BackupRepository(LocalCluster cluster) throws IOException {
        this.cluster = cluster;
        this.folder = ServerAccount.newDirectory(Path.of(System.getProperty("java.io.tmpdir", "/tmp")));
        this.repository = ServerAccount.newDirectory(folder);
    }

    /** Enables backups and returns when the first backup is complete. No backup ever expires. */
    public void turnOn() {
        cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
        cluster.succeed(
                "clusterctl", "backup", "setup", "--repository=" + repository, "--stanza=" + stanza, "--keep=100");
        // Only a cluster that a released version has created needs the restart.
        cluster.succeed("clusterctl", "restart", "--pending", "--yes", "--let-writes-wait");
        cluster.awaitHealthy(LocalCluster.STARTUP_TIMEOUT);
        database = sql("SELECT current_database()");
        backUp();
    }

    public void backUp() {
        ProgramRun run = tryBackUp();
        assertThat(run.exitCode()).as(() -> run.output() + cluster.describe()).isZero();
    }

    /** Takes a full backup. The primary queues it behind a backup that is already running. */
    public ProgramRun tryBackUp() {
        // Two backups can be needed, because the first scheduled one may be running.
        Duration limit = Duration.ofMinutes(7).plusSeconds(LargeDatabase.MEGABYTES / 10);
        return cluster.run(limit, "clusterctl", "backup", "now", "--type=full");
    }

    /** Returns the ID of the process that copies the files of a backup. */
    public Optional<Long> copier() {
        return pgBackRestProcesses("backup:local").stream().findFirst();
    }

    /**
     * Waits until no backup is running. This includes a backup whose agent was killed, which would still hold the
     * stanza lock.
     */
    public void awaitNoBackup() {
        cluster.awaitThat(
                "no backup runs", LONG, () -> pgBackRestProcesses("backup").isEmpty());
    }

    private List<Long> pgBackRestProcesses(String command) {
        return NodeProcesses.matching(process -> {
            List<String> words = List.of(NodeProcesses.commandLine(process).split("\0", -1));
            return words.contains("--stanza=" + stanza) && words.contains(command);
        });
    }

    /** Runs the steps while every listing of the backups hangs, because it opens a named pipe that has no writer. */
    public void whileListingHangs(Runnable steps) throws IOException, InterruptedException {
        Path info = repository.resolve("backup/" + stanza + "/backup.info");
        Path original = Files.move(info, info.resolveSibling("original"));
        assertThat(new ProcessBuilder("mkfifo", "-m", "666", info.toString())
                        .start()
                        .waitFor())
                .isZero();
        try {
            steps.run();
        } finally {
            // Opening and closing the pipe lets the programs that wait for it continue.
            RandomAccessFile pipe = new RandomAccessFile(info.toFile(), "rw");
            try (pipe) {
                Files.move(original, info, StandardCopyOption.ATOMIC_MOVE);
            }
        }
    }

    /** Returns the directory that holds {@code backup.info} and the backups. */
    public Path backups() {
        return repository.resolve("backup/" + stanza);
    }

    /** Returns true if pgBackRest is copying a backup out of the repository. */
    public boolean isRestoring() {
        return !pgBackRestProcesses("restore:local").isEmpty();
    }

    /** Makes every restore hang in its copy, by replacing one file of each backup with a named pipe. */
    public void blockRestores() throws IOException {
        try (Stream<Path> files = Files.walk(repository)) {
            for (Path file : files.filter(each -> each.toString().matches(".*/pg_data/PG_VERSION[.a-z0-9]*"))
                    .toList()) {
                Files.move(file, file.resolveSibling("original"));
                ProgramRun run = ProgramRun.of(Map.of(), LONG, List.of("mkfifo", "--mode=666", file.toString()));
                assertThat(run.exitCode()).as(run.output()).isZero();
            }
        }
    }

    /** Simulates a mount that disappears or comes back. */
    public void setReachable(boolean isReachable) throws IOException {
        Files.setPosixFilePermissions(
                repository, PosixFilePermissions.fromString(isReachable ? "rwx------" : "---------"));
    }

    /**
     * Switches the primary's WAL segment and waits until its agent reports that all WAL up to that point is archived.
     */
    public void awaitArchived() {
        String primary = primary();
        // Write a WAL record first, because otherwise there may be no segment to switch.
        sql("SELECT pg_logical_emit_message(false, 'test', 'end')");
        String[] end = sql("SELECT pg_walfile_name(lsn), lsn FROM pg_switch_wal() AS lsn")
                .split("\\|", -1);
        long timeline = Long.parseLong(end[0].substring(0, 8), 16);
        Path mark = cluster.node(primary).resolve("state/postgres/archive.txt");
        cluster.awaitThat("the archive is complete up to " + end[0], LocalCluster.STARTUP_TIMEOUT, () -> {
            String[] archived = (Files.exists(mark) ? Files.readString(mark).strip() : "0 0/0").split(" ", -1);
            long marked = Long.parseLong(archived[0]);
            return marked > timeline || (marked == timeline && bytes(archived[1]) >= bytes(end[1]));
        });
    }

    private static long bytes(String lsn) {
        String[] halves = lsn.split("/", -1);
        return (Long.parseLong(halves[0], 16) << Integer.SIZE) + Long.parseLong(halves[1], 16);
    }

    /** Waits for a running primary and returns its name. */
    public String primary() {
        return cluster.await(
                        "a primary runs",
                        LocalCluster.STARTUP_TIMEOUT,
                        now -> now.primary()
                                .filter(name -> now.state(name).equals("running"))
                                .isPresent())
                .primary()
                .orElseThrow();
    }

    /** Runs a query on the primary as the superuser. */
    public String sql(String query) {
        return cluster.succeed("psql", primary(), "-AtXqc", query).stdout().strip();
    }

    /** Returns the labels of the backups, oldest first. */
    public List<String> labels() {
        return pgBackRest("info", "--output=json").json().path(0).path("backup").findValuesAsText("label");
    }

    /** Returns the pgBackRest options that the manual gives for inspecting an earlier state of the database. */
    public static List<String> to(Instant time) {
        String target =
                time.truncatedTo(ChronoUnit.MICROS).toString().replace('T', ' ').replace("Z", "+00");
        return List.of("--archive-mode=off", "--type=time", "--target=" + target, "--target-action=promote");
    }

    /** Restores into a temporary directory with the given options and returns the IDs in the table. */
    public NavigableSet<Long> restoredIds(String table, List<String> options) throws IOException {
        Path directory = ServerAccount.newDirectory(folder);
        restore(directory, options);
        NavigableSet<Long> ids = ids(directory, table);
        LocalCluster.remove(directory);
        return ids;
    }

    public void restore(Path directory, List<String> options) {
        List<String> all = new ArrayList<>(options);
        all.addAll(List.of("--pg1-path=" + directory, "--log-level-file=off", "restore"));
        pgBackRest(all.toArray(String[]::new));
    }

    /**
     * Starts a server on the restored data, waits for recovery to finish, reads the IDs in the table and stops the
     * server.
     */
    public NavigableSet<Long> ids(Path directory, String table) throws IOException {
        Path log = folder.resolve("restored.log");
        Files.deleteIfExists(log);
        String options =
                "-p " + PORT + " -k " + folder + " -c listen_addresses= -c hot_standby=off -c archive_mode=off";
        try {
            ProgramRun start = pgCtl(directory, "start", "-t", "120", "-l", log.toString(), "-o", options);
            assertThat(start.exitCode())
                    .as(() -> start.output() + LocalCluster.end(log))
                    .isZero();
            Waiting.until(
                    "the recovery ends",
                    LONG,
                    () -> Files.notExists(directory.resolve("postmaster.pid"))
                            || psql("SELECT 1").exitCode() == 0,
                    () -> LocalCluster.end(log));
            ProgramRun rows = psql("SELECT id FROM " + table);
            assertThat(rows.exitCode())
                    .as(() -> rows.output() + LocalCluster.end(log))
                    .isZero();
            return numbers(rows.stdout());
        } finally {
            var _ = pgCtl(directory, "stop", "-m", "fast", "-t", "120");
        }
    }

    public static NavigableSet<Long> numbers(String lines) {
        return lines.lines().map(Long::valueOf).collect(Collectors.toCollection(TreeSet::new));
    }

    private ProgramRun pgCtl(Path directory, String... arguments) {
        return run(List.of(programs.resolve("pg_ctl").toString(), "-D", directory.toString()), arguments);
    }

    private ProgramRun psql(String query) {
        String server = "host=" + folder + " port=" + PORT + " user=postgres dbname=" + database;
        return run(List.of(programs.resolve("psql").toString(), server), "-AtXqc", query);
    }

    private ProgramRun pgBackRest(String... arguments) {
        ProgramRun run = run(List.of("pgbackrest", "--stanza=" + stanza, "--repo1-path=" + repository), arguments);
        assertThat(run.exitCode()).as(run::output).isZero();
        return run;
    }

    private static ProgramRun run(List<String> program, String... arguments) {
        List<String> command = new ArrayList<>(program);
        command.addAll(List.of(arguments));
        return ProgramRun.of(Map.of(), LONG, ServerAccount.command(command));
    }

    /** Stops the cluster before removing the repository, because the cluster would keep writing to it. */
    @Override
    public void close() throws IOException {
        setReachable(true);
        try {
            cluster.close();
        } finally {
            LocalCluster.remove(folder);
        }
    }
}
