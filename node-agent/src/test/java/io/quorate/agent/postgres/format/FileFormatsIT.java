package io.quorate.agent.postgres.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.wal.WalSegments;
import io.quorate.consensus.model.Lsn;
import io.quorate.consensus.model.Timeline;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the decoders with the programs of the PostgreSQL version under test, on the files of one real server. */
@Tag("rejoin")
@Tag("versions")
class FileFormatsIT {
    private static final int SEGMENT = 1 << 20;
    private static final Timeline FIRST = new Timeline(1);
    private static final Timeline PROMOTED = new Timeline(2);
    private static final Pattern RECORD =
            Pattern.compile("rmgr: (\\S+) .* tx: +(\\d+), lsn: (\\S+), prev \\S+, desc: (\\S+) ?(.*)");
    private static final DateTimeFormatter RECORD_TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSSSSS", Locale.US).withZone(ZoneOffset.UTC);
    private static final DateTimeFormatter CONTROL_TIME =
            DateTimeFormatter.ofPattern("EEE MMM ppd HH:mm:ss yyyy", Locale.US).withZone(ZoneOffset.UTC);

    private static TestServers servers;
    private static TestServer node;
    private static ControlData control;
    private static byte[] running;
    private static byte[] stopped;
    private static Lsn slotStart;
    private static Lsn walStart;

    @BeforeAll
    static void writeFiles() throws IOException {
        servers = TestServers.create(1);
        node = servers.node(0);
        run("initdb", "-N", "-k", "--wal-segsize=1", "--locale=C", "-U", "postgres", "--auth=trust");
        Files.writeString(node.dataFile("postgresql.conf"), """
                listen_addresses = ''
                unix_socket_directories = '%s'
                wal_level = logical
                max_prepared_transactions = 1
                autovacuum = off
                fsync = off
                """.formatted(servers.root()));
        start();
        sql(
                "CREATE ROLE reader LOGIN; CREATE ROLE chief SUPERUSER; CREATE TABLE dropped (i int)",
                "CREATE SCHEMA s; CREATE UNLOGGED TABLE s.filled (i int); CREATE UNLOGGED TABLE s.emptied (i int)",
                "CREATE DATABASE gone",
                "CREATE TABLE shrunk AS SELECT generate_series(1, 300) i; DELETE FROM shrunk WHERE i > 1",
                "SELECT pg_create_physical_replication_slot('physical', true)",
                "SELECT pg_create_logical_replication_slot('logical', 'pgoutput')",
                "SELECT pg_switch_wal()");
        slotStart = Lsn.parse(sql("SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'logical'"));
        walStart = Lsn.parse(sql("SELECT pg_current_wal_insert_lsn()"));
        crashInsideRecord();
        boolean hasStrategy = Integer.parseInt(sql("SHOW server_version_num")) >= 150_000;
        sql(
                "BEGIN; SAVEPOINT s; DROP TABLE dropped; PREPARE TRANSACTION 'p'",
                "COMMIT PREPARED 'p'",
                "VACUUM shrunk",
                "TRUNCATE shrunk",
                "CREATE DATABASE copied TEMPLATE gone" + (hasStrategy ? " STRATEGY FILE_COPY" : ""),
                "DROP DATABASE copied",
                "SET wal_compression = on; UPDATE pg_am SET amname = amname",
                "DROP DATABASE gone",
                "BEGIN; CREATE ROLE aborted; ROLLBACK",
                "SELECT pg_create_restore_point('point')",
                "CHECKPOINT",
                "SELECT pg_switch_wal()");
        run("pg_ctl", "stop");
        Files.createFile(node.dataFile("standby.signal"));
        start();
        run("pg_ctl", "promote");
        sql("INSERT INTO s.filled VALUES (1); INSERT INTO s.emptied VALUES (1); DELETE FROM s.emptied");
        running = read("global/pg_control");
        run("pg_ctl", "stop");
        stopped = read("global/pg_control");
        control = controlData();
    }

    /** Removes the end of a record, so that the server marks the page on which it continues to write. */
    private static void crashInsideRecord() throws IOException {
        sql(
                "SELECT pg_logical_emit_message(true, 'short', '')",
                "SELECT pg_logical_emit_message(true, 'long', repeat('x', " + SEGMENT + "))");
        run("pg_ctl", "stop", "-m", "immediate");
        Files.delete(segment(FIRST, walStart.value() + SEGMENT));
        start();
    }

    @AfterAll
    static void remove() throws IOException {
        servers.close();
    }

    @Test
    void the_control_file_is_read_as_by_pg_controldata() {
        assertThat(ControlFile.systemIdentifier(stopped)).contains(control.systemIdentifier());
        assertThat(ControlFile.checkpointTime(stopped).map(CONTROL_TIME::format))
                .contains(control.fields().get("Time of latest checkpoint"));
        assertThat(control.isShutDownAsPrimary()).isTrue();
        assertThat(ControlFile.mayBeShutDown(stopped)).isTrue();
        assertThat(ControlFile.mayBeShutDown(running)).isFalse();
        assertThat(List.of(running, stopped)).allMatch(ControlFile::lastRanAsPrimary);
        assertThat(control.hasChecksums()).isTrue();
        assertThat(ControlFile.hasChecksums(stopped)).contains(true);
        assertThat(ControlFile.walSegmentBytes(stopped)).contains(control.walSegmentBytes());
    }

    @Test
    void changes_of_the_control_file_agree_with_pg_controldata() throws IOException {
        Path file = node.dataFile("global/pg_control");
        Files.write(
                file,
                ControlFile.withTimeline(stopped, PROMOTED, new Timeline(7)).orElseThrow());
        assertThat(controlData().checkpoint().timeline()).isEqualTo(new Timeline(7));
        assertThat(ControlFile.withTimeline(stopped, FIRST, new Timeline(7))).isEmpty();

        Files.write(file, ControlFile.asNewSystem(stopped, 42).orElseThrow());
        assertThat(controlData().fields())
                .containsEntry("Database system identifier", "42")
                .containsEntry("Latest checkpoint's TimeLineID", "1")
                .containsEntry("Latest checkpoint's PrevTimeLineID", "1");

        run("pg_checksums", "--disable", "--no-sync");
        assertThat(controlData().hasChecksums()).isFalse();
        assertThat(ControlFile.hasChecksums(Files.readAllBytes(file))).contains(false);
    }

    @Test
    void page_headers_and_the_last_checkpoint_agree_with_pg_controldata() throws Exception {
        long at = control.checkpoint().lsn().value();
        WalPage page = WalPage.first(segment(PROMOTED, at)).orElseThrow();
        assertThat(page.address()).isEqualTo(at - at % SEGMENT);
        assertThat(page.systemIdentifier()).isEqualTo(control.systemIdentifier());
        assertThat(page.segmentBytes()).isEqualTo(control.walSegmentBytes());
        assertThat(control.fields()).containsEntry("WAL block size", String.valueOf(page.pageBytes()));

        List<WalRecord> records = records(PROMOTED, new Lsn(at));
        WalRecord last = records.getLast();
        assertThat(ControlFile.checkpointTime(stopped)).contains(last.time());
        WalRecord.Header header = new WalRecord.Header(ByteBuffer.wrap(Files.readAllBytes(segment(PROMOTED, at)))
                .slice((int) (at % SEGMENT), WalRecord.Header.BYTES_WITH_REDO));
        assertThat(header.isCheckpoint()).isTrue();
        assertThat(header.redo()).isEqualTo(control.redo());
        assertThat(header.previous())
                .isEqualTo(records.get(records.size() - 2).start().value());
        assertThat((long) header.totalLength())
                .isBetween(last.end().value() - at - 7, last.end().value() - at);
    }

    @Test
    void wal_records_are_read_as_by_pg_waldump() throws Exception {
        List<WalRecord> records = new ArrayList<>(records(FIRST, walStart));
        List<WalRecord> promoted = records(PROMOTED, control.checkpoint().lsn());
        List<String> lines =
                (dump(FIRST, records) + "\n" + dump(PROMOTED, promoted)).lines().toList();
        records.addAll(promoted);

        assertThat(lines).hasSameSizeAs(records).anyMatch(line -> line.contains("OVERWRITE_CONTRECORD"));
        assertThat(records).extracting(WalRecord::kind).contains(WalRecord.Kind.values());
        for (int i = 0; i < lines.size(); i++) {
            Matcher line = RECORD.matcher(lines.get(i));
            assertThat(line.matches()).as(lines.get(i)).isTrue();
            assertThat(records.get(i).start()).isEqualTo(Lsn.parse(line.group(3)));
            assertThat(records.get(i).headerXid()).isEqualTo(Integer.parseInt(line.group(2)));
            assertDescribes(line.group(1) + " " + line.group(4) + " " + line.group(5), records.get(i));
        }
    }

    private static void assertDescribes(String description, WalRecord record) {
        String expected = switch (record.kind()) {
            case COMMIT, ABORT ->
                "Transaction " + record.kind()
                        + (record.transaction() == record.headerXid()
                                ? " "
                                : "_PREPARED " + record.transaction() + ": ")
                        + RECORD_TIME.format(record.time()) + ".*";
            case RESTORE_POINT -> "\\S+ RESTORE_POINT " + record.name();
            case SHUTDOWN_CHECKPOINT -> "\\S+ CHECKPOINT_SHUTDOWN .* prev tli " + record.previousTimeline() + ";.*";
            case ONLINE_CHECKPOINT -> "\\S+ CHECKPOINT_ONLINE .*; xid 0:" + record.nextTransaction() + ";.*";
            case END_OF_RECOVERY ->
                "\\S+ END_OF_RECOVERY .* prev tli " + record.previousTimeline() + "; time "
                        + RECORD_TIME.format(record.time()) + ".*";
            case FILE_CREATION ->
                "Storage CREATE .*"
                        + record.storageChanges().stream()
                                .map(change -> "/" + change.file())
                                .findFirst()
                                .orElse("_\\w+");
            case TRUNCATION ->
                "Storage TRUNCATE .*/" + record.storageChanges().get(0).file() + " to "
                        + record.storageChanges().get(0).firstBlock() + " blocks.*";
            case DATABASE -> "Database .*/" + record.storageChanges().get(0).database() + "\\b.*";
            case SWITCH -> "\\S+ SWITCH *";
            case OTHER -> "(?!Transaction (COMMIT|ABORT)|\\S+ (CHECKPOINT_[SO]|SWITCH|RESTORE|END_OF)).*";
        };
        assertThat(description).matches(expected);
        assertThat(record.changedDirectory().map(FileFormatsIT::path))
                .as(description)
                .isEqualTo(changedDirectory(description));
        assertThat(record.directoryCopy().map(copy -> "copy dir " + path(copy.from()) + " to " + path(copy.to())))
                .isEqualTo(found("(copy dir .*)", description));
        assertThat(record.removedDirectories().stream().map(FileFormatsIT::path).findFirst())
                .isEqualTo(found("Database DROP dir (.*)", description));
        if (record.endsTransaction()) {
            assertThat(record.storageChanges().isEmpty()).isNotEqualTo(description.contains("rels: "));
            record.storageChanges()
                    .forEach(change -> assertThat(description).contains(change.database() + "/" + change.file()));
            int next = record.transaction() + 1;
            assertThat(record.hasSubtransaction(next)).isEqualTo(description.contains("subxacts: " + next));
        }
    }

    private static Optional<String> changedDirectory(String description) {
        boolean hasHarmlessPruning =
                DataDirectoryProbe.majorVersion(node.settings().data()).orElseThrow() < 19;
        boolean isReadOnly = description.contains(" FPI_FOR_HINT ")
                || (hasHarmlessPruning && description.matches("Heap2 (CLEAN|PRUNE|PRUNE_ON_ACCESS) .*"));
        return isReadOnly ? Optional.empty() : found("blkref #[0-9]+: rel ([0-9]+/[0-9]+)/", description);
    }

    private static Optional<String> found(String pattern, String description) {
        return Pattern.compile(pattern)
                .matcher(description)
                .results()
                .map(match -> match.group(1))
                .findFirst();
    }

    private static String path(DatabaseDirectory directory) {
        return directory.tablespace() + "/" + directory.database();
    }

    @Test
    void slots_are_read_as_the_server_reported_them() throws IOException {
        assertThat(SlotState.isPhysical(read("pg_replslot/physical/state"))).isTrue();
        assertThat(SlotState.isPhysical(read("pg_replslot/logical/state"))).isFalse();
        assertThat(SlotState.restartLsn(read("pg_replslot/logical/state"))).isEqualTo(slotStart);
    }

    @Test
    void catalogs_have_the_committed_objects() throws IOException {
        Path data = node.settings().data();
        Catalog catalog =
                new StoredCatalog(data, DataDirectoryProbe.majorVersion(data).orElseThrow(), control);
        assertThat(catalog.roles())
                .containsEntry("reader", new Catalog.Role(false, true))
                .containsEntry("chief", new Catalog.Role(true, false))
                .doesNotContainKey("aborted");
        assertThat(catalog.databases())
                .extracting(Catalog.Database::name)
                .containsExactly("postgres", "template0", "template1");
        List<String> tables = new ArrayList<>();
        catalog.visitUnloggedTables(
                catalog.databases().get(0), (name, rows) -> tables.add(name + " " + assertDoesNotThrow(rows::hasRows)));
        assertThat(tables).containsExactly("s.emptied false", "s.filled true");
    }

    private static List<WalRecord> records(Timeline timeline, Lsn from) throws IOException, InterruptedException {
        WalReader<IOException> reader = new WalReader<>(
                (address, page) -> {
                    try (FileChannel file = FileChannel.open(segment(timeline, address))) {
                        return file.read(page, address % SEGMENT) == WalPage.DEFAULT_BYTES;
                    }
                },
                SEGMENT,
                from);
        List<WalRecord> records = new ArrayList<>();
        for (Optional<WalRecord> next = reader.next(); next.isPresent(); next = reader.next()) {
            records.add(next.get());
        }
        return records;
    }

    private static String dump(Timeline timeline, List<WalRecord> records) {
        // Only the end of a long output is kept.
        if (records.size() > 30) {
            return dump(timeline, records.subList(0, 30)) + "\n" + dump(timeline, records.subList(30, records.size()));
        }
        return run(
                "pg_waldump",
                "--timeline=" + timeline.number(),
                "--start=" + records.get(0).start(),
                "--end=" + records.getLast().end());
    }

    private static Path segment(Timeline timeline, long address) {
        return node.dataFile("pg_wal/" + WalSegments.name(timeline, new Lsn(address), SEGMENT));
    }

    private static byte[] read(String name) throws IOException {
        return Files.readAllBytes(node.dataFile(name));
    }

    private static ControlData controlData() {
        String output = run("pg_controldata");
        assertThat(output).doesNotContain("CRC");
        return ControlData.parse(output);
    }

    private static void start() {
        run("pg_ctl", "start", "-l", servers.root() + "/server.log");
    }

    private static String sql(String... commands) {
        List<String> arguments =
                new ArrayList<>(List.of("-XAt", "-vON_ERROR_STOP=1", "-Upostgres", "-h" + servers.root()));
        Stream.of(commands).forEach(command -> arguments.add("-c" + command));
        return run("psql", arguments.toArray(String[]::new));
    }

    private static String run(String program, String... arguments) {
        ProgramRun run =
                node.runManually(Map.of("PGDATA", node.settings().data().toString(), "TZ", "UTC"), program, arguments);
        assertThat(run.isSuccess()).as("%s %s", program, run.summary()).isTrue();
        return run.output().strip();
    }
}
