package io.quorate.deploy.degradation;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.quorate.deploy.harness.AgentLog;
import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.ClusterShape;
import io.quorate.deploy.harness.InsertLoad;
import io.quorate.deploy.harness.LargeDatabase;
import io.quorate.deploy.harness.LocalCluster;
import io.quorate.deploy.harness.NodeProcesses;
import io.quorate.deploy.harness.ProgramRun;
import io.quorate.deploy.harness.ServerAccount;
import io.quorate.deploy.harness.ServerProbe;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.UserPrincipal;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Grows a cluster in six ways at once, and requires that it keeps its primary and completes a failover with the agents'
 * default heap. Prints their CPU and heap when the cluster is empty, at a tenth of the size and at the full size.
 * The full size needs about 12 GB of disk space and 10 GB of memory.
 */
@Tag("slow")
@Tag("degradation")
@Tag("extended")
class LargeInstallationIT {
    private static final Duration WINDOW = Duration.ofSeconds(LargeDatabase.count("large.seconds", 30));
    private static final Duration STEP = Duration.ofMinutes(15);

    private static final int BACKUPS = LargeDatabase.count("large.backups", 10_000);
    private static final int WAL_FILES = LargeDatabase.count("large.segments", 100_000);
    private static final int CONNECTIONS = LargeDatabase.count("large.connections", 2000);
    private static final int DATABASES = LargeDatabase.count("large.databases", 500);
    private static final int TABLES_PER_DATABASE = 400;
    private static final int LOG_LINE_BYTES = 200 << 20;

    private static final int SEGMENT_BYTES = 16 << 20;
    private static final int HOURS_PER_WEEK = 168;
    private static final int MAX_LIVE_MEGABYTES = 56;

    private final List<Connection> connections = new ArrayList<>();
    private final Map<String, AgentHeap> heaps = new HashMap<>();
    private final long startNanos = System.nanoTime();
    private Path folder;
    private LocalCluster cluster;
    private int databases;
    private int walFiles;

    /** Adopts a database whose WAL begins late, so that the unarchived files can precede its current position. */
    @BeforeEach
    void start() throws IOException {
        folder = ServerAccount.newDirectory(Path.of(System.getProperty("java.io.tmpdir", "/tmp")));
        Path data = folder.resolve("data");
        runProgram("initdb", "-D", data.toString(), "--no-sync", "-k", "--username=postgres", "--encoding=UTF8");
        runProgram("pg_resetwal", "-l", segment(WAL_FILES + 1), data.toString());
        Files.writeString(
                data.resolve("postgresql.conf"),
                "autovacuum = off\nunix_socket_directories = ''\nmax_connections = " + (CONNECTIONS + 100) + "\n");
        // pg_resetwal records wal_level = minimal, until the next start.
        runProgram("postgres", "--single", "-D", data.toString(), "postgres");
        cluster = LocalCluster.adopting(data, ClusterShape.TWO_AND_A_WITNESS, BackupRepository.LONG_LEASE);
    }

    @AfterEach
    void removeData() throws IOException {
        connections.forEach(InsertLoad::closeQuietly);
        LocalCluster.remove(folder);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void the_cluster_keeps_its_primary_and_completes_a_failover() throws Exception {
        try (BackupRepository repository = new BackupRepository(cluster)) {
            repository.turnOn();
            // The first verification would otherwise start by itself, and replay the creation of all databases.
            cluster.succeed("clusterctl", "backup", "verify");
            String primary = repository.primary();
            String standby = cluster.dataNamesExcept(primary).get(0);
            String epoch = repository.sql("SHOW quorate.epoch");
            List<String> realBackups = Files.readAllLines(repository.backups().resolve("backup.info"));
            for (String node : List.of(primary, standby)) {
                heaps.put(node, AgentHeap.watch(cluster, node));
            }
            measure("empty", primary, standby);
            for (int divisor : List.of(10, 1)) {
                addDatabases(primary, standby, DATABASES / divisor);
                addWalFiles(primary, WAL_FILES / divisor);
                addBackups(repository.backups(), realBackups, BACKUPS / divisor);
                addConnections(primary, CONNECTIONS / divisor);
                logLongLine(primary, LOG_LINE_BYTES / divisor);
                requireListed(BACKUPS / divisor);
                measure(divisor == 1 ? "full size" : "a tenth", primary, standby);
                assertThat(repository.sql("SHOW quorate.epoch")).isEqualTo(epoch);
                assertThat(connections.get(0).isValid(10)).isTrue();
            }
            failOver(primary, standby);
            measure("after the failover", standby, primary);
            cluster.status().problems().forEach(this::print);
        }
    }

    private void failOver(String primary, String standby) throws IOException, SQLException {
        AgentLog log = AgentLog.of(cluster.node(primary));
        logLongLine(standby, LOG_LINE_BYTES);
        InsertLoad load = InsertLoad.start(cluster.jdbcUrl());
        try (load) {
            crashWithUnsentDrop(primary);
            long crash = System.nanoTime();
            cluster.awaitThat(
                    "the client commits again",
                    STEP,
                    () -> !load.acknowledgements().begunAfter(crash).isEmpty());
            print("failover with an outage of "
                    + load.acknowledgements().longestGap().toMillis() + " ms");
        }
        cluster.start(primary);
        cluster.awaitThat("the agent of " + primary + " runs", STEP, log::isRunning);
        heaps.put(primary, AgentHeap.watch(cluster, primary));
        assertThat(cluster.awaitHealthy(STEP).primary()).contains(standby);
        print("the old primary has rejoined");
        log.since().stream().filter(line -> line.contains("RewindRun")).forEach(this::print);
        try (ServerProbe rejoined = cluster.probe(primary)) {
            cluster.awaitThat(
                    "the old primary has all rows",
                    STEP,
                    () -> rejoined.ids(load.table())
                            .containsAll(load.acknowledgements().ids()));
        }
        assertThat(log.since()).noneMatch(line -> line.contains("CLONE") || line.contains("OutOfMemoryError"));
        cluster.await(
                "the old primary still has its unarchived WAL",
                STEP,
                status -> status.problems().stream()
                        .flatMap(problem -> Pattern.compile("files: ([0-9]+)")
                                .matcher(problem)
                                .results())
                        .anyMatch(count -> Integer.parseInt(count.group(1)) >= WAL_FILES));
    }

    /** The replay of a DROP TABLE advances the minimum recovery point, so pg_rewind has to process all files. */
    private void crashWithUnsentDrop(String primary) throws SQLException {
        // The agent would otherwise remove the silent standby from synchronous_standby_names.
        NodeProcesses.signal(
                "STOP", Long.parseLong(requireNonNull(heaps.get(primary)).pid()));
        cluster.processes(primary).suspend("walsender");
        try (Statement statement = connections.get(0).createStatement()) {
            statement.execute("SET synchronous_commit = local; CREATE TABLE unsent (id int); DROP TABLE unsent");
        }
        cluster.killPostmaster(primary);
        cluster.crash(primary, "host");
    }

    /** Prints the figures of both agents. Fails if one of them has been restarted. */
    private void measure(String size, String primary, String standby) throws IOException, InterruptedException {
        List<AgentHeap> agents = Stream.of(primary, standby).map(heaps::get).toList();
        List<Duration> before =
                agents.stream().map(LargeInstallationIT::cpuTime).toList();
        Thread.sleep(WINDOW.toMillis());
        List<Duration> after = agents.stream().map(LargeInstallationIT::cpuTime).toList();
        for (int i = 0; i < agents.size(); i++) {
            int live = agents.get(i).liveMegabytes();
            print(String.format(
                    Locale.ROOT,
                    "%s, %s: %.1f %% CPU, %d MB live, peak %d MB",
                    size,
                    i == 0 ? "primary" : "standby",
                    100.0 * after.get(i).minus(before.get(i)).toMillis() / WINDOW.toMillis(),
                    live,
                    agents.get(i).peakMegabytes()));
            assertThat(live).as(size).isLessThanOrEqualTo(MAX_LIVE_MEGABYTES);
        }
    }

    private static Duration cpuTime(AgentHeap agent) {
        return ProcessHandle.of(Long.parseLong(agent.pid()))
                .flatMap(process -> process.info().totalCpuDuration())
                .orElseThrow(() -> new AssertionError("the agent has exited: " + agent));
    }

    /** Adds sparse segments that have only their size in the header. pgBackRest refuses them, so the archiver is stuck. */
    private void addWalFiles(String primary, int count) throws IOException {
        Path wal = cluster.data(primary).resolve("pg_wal");
        UserPrincipal owner = Files.getOwner(wal);
        byte[] header = ByteBuffer.allocate(40)
                .order(ByteOrder.nativeOrder())
                .putInt(32, SEGMENT_BYTES)
                .array();
        while (walFiles < count) {
            String name = segment(++walFiles);
            try (RandomAccessFile file = new RandomAccessFile(wal.resolve(name).toFile(), "rw")) {
                file.write(header);
                file.setLength(SEGMENT_BYTES);
            }
            Files.setOwner(wal.resolve(name), owner);
            Files.setOwner(Files.write(wal.resolve("archive_status/" + name + ".ready"), new byte[0]), owner);
        }
        print(count + " WAL files");
    }

    private static String segment(int number) {
        return String.format("00000001%08X%08X", number / 256, number % 256);
    }

    /** Creates the tables in one database and copies its files, which writes almost no WAL. */
    private void addDatabases(String primary, String standby, int count) {
        if (databases == 0) {
            sql(primary, "CREATE DATABASE tenant_" + ++databases);
            LargeCatalogIT.sql(
                    cluster,
                    primary,
                    "tenant_1",
                    "DO $$ BEGIN FOR i IN 1.." + TABLES_PER_DATABASE
                            + " LOOP EXECUTE 'CREATE TABLE t' || i || ' (id int)'; END LOOP; END $$");
        }
        String strategy =
                Integer.parseInt(sql(primary, "SHOW server_version_num")) >= 150_000 ? " STRATEGY FILE_COPY" : "";
        List<String> arguments = new ArrayList<>(List.of(primary, "-qX", "-v", "ON_ERROR_STOP=1", "-c", "SELECT"));
        while (databases < count) {
            arguments.add("--command=CREATE DATABASE tenant_" + ++databases + " TEMPLATE tenant_1" + strategy);
        }
        cluster.run(STEP, "psql", arguments.toArray(String[]::new)).checkedOutput();
        String hasLast = "SELECT count(*) FROM pg_database WHERE datname = 'tenant_" + databases + "'";
        cluster.awaitThat(
                standby + " has all databases",
                STEP,
                () -> sql(standby, hasLast).equals("1"));
        sql(standby, "CHECKPOINT");
        print(databases + " databases with " + databases * TABLES_PER_DATABASE + " tables");
    }

    /** Puts weekly full and hourly incremental backups before the real ones. Each refers to all others of its week so far. */
    private void addBackups(Path directory, List<String> real, int count) throws IOException, NoSuchAlgorithmException {
        int first = real.indexOf("[backup:current]") + 1;
        ObjectNode template =
                (ObjectNode) new ObjectMapper().readTree(real.get(first).split("=", 2)[1]);
        DateTimeFormatter format = DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT);
        List<String> lines = new ArrayList<>(real);
        List<String> week = new ArrayList<>();
        for (int hour = 0; hour < count; hour++) {
            if (week.size() == HOURS_PER_WEEK) {
                week.clear();
            }
            LocalDateTime time = LocalDateTime.of(2010, 1, 1, 0, 0).plusHours(hour);
            String label = week.isEmpty() ? format.format(time) + "F" : week.get(0) + "_" + format.format(time) + "I";
            Map<String, Object> entry = new TreeMap<>();
            template.properties().forEach(field -> entry.put(field.getKey(), field.getValue()));
            entry.put("backup-info-repo-size-delta", 0);
            entry.put("backup-timestamp-start", time.toEpochSecond(ZoneOffset.UTC));
            entry.put("backup-timestamp-stop", time.toEpochSecond(ZoneOffset.UTC) + 1);
            if (!week.isEmpty()) {
                entry.putAll(Map.of("backup-type", "incr", "backup-prior", week.getLast(), "backup-reference", week));
            }
            lines.add(first + hour, label + "=" + template.pojoNode(entry));
            Files.writeString(Files.createDirectories(directory.resolve(label)).resolve("backup.manifest"), "\n");
            week.add(label);
        }
        String checksum = "backrest-checksum=\"" + checksum(lines) + "\"";
        lines.replaceAll(line -> line.startsWith("backrest-checksum=") ? checksum : line);
        Path next = Files.setOwner(Files.write(directory.resolve("next"), lines), Files.getOwner(directory));
        Files.move(next, directory.resolve("backup.info"), StandardCopyOption.ATOMIC_MOVE);
        print(count + " backups");
    }

    /** Computes the checksum of {@code backup.info}, which is the SHA-1 of its sections as one JSON object. */
    private static String checksum(List<String> lines) throws NoSuchAlgorithmException {
        Map<String, StringJoiner> sections = new LinkedHashMap<>();
        String section = "";
        for (String line : lines) {
            if (line.startsWith("[")) {
                section = line.substring(1, line.length() - 1);
            } else if (!line.isEmpty() && !line.startsWith("backrest-checksum=")) {
                sections.computeIfAbsent(section, name -> new StringJoiner(",", "\"" + name + "\":{", "}"))
                        .add("\"" + line.replaceFirst("=", "\":"));
            }
        }
        String json = sections.values().stream().map(String::valueOf).collect(Collectors.joining(",", "{", "}"));
        return HexFormat.of()
                .formatHex(MessageDigest.getInstance("SHA-1").digest(json.getBytes(StandardCharsets.UTF_8)));
    }

    private void requireListed(int backups) {
        ProgramRun list = cluster.succeed("clusterctl", "backup", "list");
        assertThat(Pattern.compile("(?m)^.*\\b201[0-9]{5}-[0-9]{6}F")
                        .matcher(list.stdout())
                        .results()
                        .count())
                .isEqualTo(backups);
        print("listed the backups");
    }

    private void addConnections(String primary, int count) throws SQLException {
        while (connections.size() < count) {
            connections.add(DriverManager.getConnection(cluster.jdbcUrlOf(primary, STEP) + "&sslmode=disable"));
        }
        print(count + " connections");
    }

    private void logLongLine(String node, int bytes) {
        sql(node, "DO $$ BEGIN RAISE LOG '%', repeat('x', " + bytes + "); END $$");
    }

    private String sql(String node, String sql) {
        return LargeCatalogIT.sql(cluster, node, "postgres", sql);
    }

    private static void runProgram(String name, String... arguments) {
        List<String> command = new ArrayList<>(List.of(arguments));
        command.add(0, LocalCluster.postgresPrograms().resolve(name).toString());
        ProgramRun.of(Map.of(), STEP, ServerAccount.command(command)).checkedOutput();
    }

    private void print(String text) {
        System.out.printf(
                "%4d s: %s%n", Duration.ofNanos(System.nanoTime() - startNanos).toSeconds(), text);
    }
}
