package io.quorate.deploy.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/** A cluster's repository of pgBackRest, and what a DBA restores from it by hand. Closing it removes it, with all that was restored. */
final class BackupRepository implements AutoCloseable {
    /** Backups and restores keep the machine busy: no lease is to run out but by a fault. */
    static final Map<String, String> LONG_LEASE = Map.of("QUORATE_LEASE_DURATION", "15s");

    private static final Duration LONG = Duration.ofMinutes(5);

    /** Only part of a socket's name: the restored server listens on no address. */
    private static final String PORT = "5999";

    private final LocalCluster cluster;
    private final Path folder;
    private final Path repository;
    private final Path programs = LocalCluster.postgresPrograms();

    /** pgBackRest's locks are those of the machine, by stanza. */
    private final String stanza = "test-" + ProcessHandle.current().pid();

    private String database = "";

    BackupRepository(LocalCluster cluster) throws IOException {
        this.cluster = cluster;
        this.folder = ServerAccount.newDirectory(Path.of(System.getProperty("java.io.tmpdir", "/tmp")));
        this.repository = ServerAccount.newDirectory(folder);
    }

    /** Returns with the first backup made. None is ever expired. */
    void turnOn() {
        cluster.awaitWhole(LocalCluster.STANDS);
        cluster.succeed(
                "clusterctl", "backup", "setup", "--repository=" + repository, "--stanza=" + stanza, "--keep=100");
        cluster.succeed("clusterctl", "restart", "--pending", "--yes");
        cluster.awaitWhole(LocalCluster.STANDS);
        database = sql("SELECT current_database()");
        backUp();
    }

    void backUp() {
        ProgramRun run = tryBackUp();
        assertThat(run.exitCode()).as(() -> run.output() + cluster.describe()).isZero();
    }

    /** A full one, as soon as the primary makes no other. */
    ProgramRun tryBackUp() {
        AtomicReference<ProgramRun> last = new AtomicReference<>(new ProgramRun(-1, "", ""));
        cluster.awaitThat("no other backup is under way", LONG, () -> {
            ProgramRun run = cluster.run("clusterctl", "backup", "now", "--type=full");
            last.set(run);
            return !run.output().contains("is under way already");
        });
        return Optional.ofNullable(last.get()).orElseThrow();
    }

    /** The process that copies the files of a backup. */
    Optional<Long> copier() {
        return ofPgBackRest("backup:local").stream().findFirst();
    }

    /** Nor does one whose agent was killed: it would still have the stanza's lock. */
    void awaitNoBackup() {
        cluster.awaitThat("no backup runs", LONG, () -> ofPgBackRest("backup").isEmpty());
    }

    private List<Long> ofPgBackRest(String command) {
        return NodeProcesses.matching(process -> {
            List<String> words = List.of(NodeProcesses.commandLine(process).split("\0", -1));
            return words.contains("--stanza=" + stanza) && words.contains(command);
        });
    }

    /** As a mount that has gone away, and is back. */
    void setReachable(boolean isSo) throws IOException {
        Files.setPosixFilePermissions(repository, PosixFilePermissions.fromString(isSo ? "rwx------" : "---------"));
    }

    /** Ends the primary's segment, and waits until its agent says that the archive has all WAL up to there. */
    void awaitArchived() {
        String primary = primary();
        // With a message before it: else there may be no segment to end.
        sql("SELECT pg_logical_emit_message(false, 'test', 'end')");
        String[] end = sql("SELECT pg_walfile_name(lsn), lsn FROM pg_switch_wal() AS lsn")
                .split("\\|", -1);
        long timeline = Long.parseLong(end[0].substring(0, 8), 16);
        Path mark = cluster.node(primary).resolve("state/postgres/archive.txt");
        cluster.awaitThat("the archive is whole up to " + end[0], LocalCluster.STANDS, () -> {
            String[] whole = (Files.exists(mark) ? Files.readString(mark).strip() : "0 0/0").split(" ", -1);
            long marked = Long.parseLong(whole[0]);
            return marked > timeline || (marked == timeline && bytes(whole[1]) >= bytes(end[1]));
        });
    }

    private static long bytes(String lsn) {
        String[] halves = lsn.split("/", -1);
        return (Long.parseLong(halves[0], 16) << Integer.SIZE) + Long.parseLong(halves[1], 16);
    }

    /** As soon as there is one that runs. */
    String primary() {
        return cluster.await(
                        "a primary runs",
                        LocalCluster.STANDS,
                        now -> now.primary()
                                .filter(name -> now.state(name).equals("running"))
                                .isPresent())
                .primary()
                .orElseThrow();
    }

    /** On the primary, as its superuser. */
    String sql(String query) {
        return cluster.succeed("psql", primary(), "-AtXqc", query).stdout().strip();
    }

    /** Of the backups, oldest first. */
    List<String> labels() {
        return pgBackRest("info", "--output=json").json().path(0).path("backup").findValuesAsText("label");
    }

    /** The options of "Look at an earlier state" in the manual. */
    static List<String> to(Instant time) {
        String target =
                time.truncatedTo(ChronoUnit.MICROS).toString().replace('T', ' ').replace("Z", "+00");
        return List.of("--archive-mode=off", "--type=time", "--target=" + target, "--target-action=promote");
    }

    /** The numbers in this table after a restore with these options into a directory of its own. */
    NavigableSet<Long> restoredIds(String table, List<String> options) throws IOException {
        Path place = ServerAccount.newDirectory(folder);
        restore(place, options);
        NavigableSet<Long> ids = ids(place, table);
        LocalCluster.remove(place);
        return ids;
    }

    void restore(Path place, List<String> options) {
        List<String> all = new ArrayList<>(options);
        all.addAll(List.of("--pg1-path=" + place, "--log-level-file=off", "restore"));
        pgBackRest(all.toArray(String[]::new));
    }

    /** Starts a server on restored data, lets it recover, asks it and stops it. */
    NavigableSet<Long> ids(Path place, String table) throws IOException {
        Path log = folder.resolve("restored.log");
        Files.deleteIfExists(log);
        String options =
                "-p " + PORT + " -k " + folder + " -c listen_addresses= -c hot_standby=off -c archive_mode=off";
        try {
            ProgramRun start = pgCtl(place, "start", "-t", "120", "-l", log.toString(), "-o", options);
            assertThat(start.exitCode())
                    .as(() -> start.output() + LocalCluster.end(log))
                    .isZero();
            Waiting.until(
                    "the recovery ends",
                    LONG,
                    () -> Files.notExists(place.resolve("postmaster.pid"))
                            || psql("SELECT 1").exitCode() == 0,
                    () -> LocalCluster.end(log));
            ProgramRun rows = psql("SELECT id FROM " + table);
            assertThat(rows.exitCode())
                    .as(() -> rows.output() + LocalCluster.end(log))
                    .isZero();
            return numbers(rows.stdout());
        } finally {
            ProgramRun unused = pgCtl(place, "stop", "-m", "fast", "-t", "120");
        }
    }

    static NavigableSet<Long> numbers(String lines) {
        return lines.lines().map(Long::valueOf).collect(Collectors.toCollection(TreeSet::new));
    }

    private ProgramRun pgCtl(Path place, String... arguments) {
        return run(List.of(programs.resolve("pg_ctl").toString(), "-D", place.toString()), arguments);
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

    /** The cluster ends first: it would go on writing here. */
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
