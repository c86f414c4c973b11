package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.MissingData;
import io.quorate.agent.os.FileTree;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.UnfinishedRejoin.Boundary;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.monitor.ServerHealth;
import io.quorate.common.ProblemCode;
import io.quorate.common.Remark;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a rewind or a clone does not spread missing relation data, and that a node remembers its damage. */
@Tag("slow")
@Tag("rejoin")
class DamagedRejoinIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String ROWS = " AS SELECT generate_series(1, 3000) id";

    private final TestServers servers = TestServers.create(3);
    private final TestServer a = servers.node(0);
    private final TestServer b = servers.node(1);

    DamagedRejoinIT() throws IOException {}

    @BeforeEach
    void start() {
        servers.makePrimary(a);
    }

    @AfterEach
    void stop() throws IOException {
        servers.close();
    }

    @Test
    void a_repeated_rewind_retains_lost_data_until_an_operator_deletes_it() throws Exception {
        Path location = servers.root().resolve("space");
        TestServers.makeDirectory(location);
        a.execute("CREATE TABLESPACE space LOCATION '" + location + "'");
        a.execute("CREATE TABLE spaced TABLESPACE space" + ROWS);
        a.execute("CREATE DATABASE lost");
        String database = "base/"
                + a.query("SELECT oid FROM pg_database WHERE datname = 'lost'").get(0);
        String missing = table("missing");
        String shortened = table("shortened");
        String segmented = table("segmented");
        String spaced = fileOf("spaced");
        servers.makeStandby(b, a);
        // On one host, the clone has put its tablespace inside that of the primary.
        Path link = b.dataFile(Path.of(spaced).subpath(0, 2).toString());
        Path moved = Files.move(link.toRealPath(), servers.root().resolve("space-of-b"));
        Files.delete(link);
        Files.createSymbolicLink(link, moved);

        checkpoint();
        Files.copy(a.dataFile(segmented), a.dataFile(segmented + ".1"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.delete(b.dataFile(missing));
        Files.delete(b.dataFile(spaced));
        FileTree.remove(b.dataFile(database));
        shorten(b.dataFile(shortened));
        Map<String, byte[]> expected = new HashMap<>();
        byte[] whole = Files.readAllBytes(a.dataFile(shortened));
        expected.put(shortened + ".from-16384", Arrays.copyOfRange(whole, 16384, whole.length));
        for (String name :
                List.of(missing, spaced, segmented + ".1", database + "/1259", database + "/pg_filenode.map")) {
            expected.put(name, Files.readAllBytes(a.dataFile(name)));
        }
        failOver("CREATE TABLE unsent ()");

        for (Boundary boundary : List.of(Boundary.BEFORE_MARKER, Boundary.PROGRAM_ENDED)) {
            crashRewindAt(boundary);
        }
        a.done(a.server().rejoinSteps().orElseThrow().resumeRewind(b.asUpstream(), LIMIT));

        assertThat(a.restartAgent().undecidedRelations().decide()).isTrue();
        ServerContext context = a.server().context();
        retained().removeBeyondQuota(retained().quota(), Optional.empty());
        assertThat(retained().missingOnSource()).hasSize(1);
        Path item = retained().missingOnSource().get(0);
        expected.forEach(
                (name, bytes) -> assertThat(item.resolve("relations/" + name)).hasBinaryContent(bytes));
        assertThat(problems()).contains(ProblemCode.RELATION_DATA_MISSING);
        new RetainedDeletion(context, files -> {})
                .delete(new RetainedInventory(context).entries().get(0), "test");
        assertThat(item).doesNotExist();
        assertThat(problems()).doesNotContain(ProblemCode.RELATION_DATA_MISSING);
    }

    @Test
    void differences_between_healthy_nodes_raise_no_alarm_and_only_discarded_data_is_retained() throws Exception {
        String dropped = table("dropped");
        String vacuumed = table("vacuumed");
        table("truncated");
        String grown = table("grown");
        long bytesAtFork = Files.size(a.dataFile(grown));
        a.execute("CREATE DATABASE dropped");
        servers.makeStandby(b, a);
        addHarmlessFiles();
        boolean hasStrategy =
                Integer.parseInt(a.query("SHOW server_version_num").get(0)) >= 150_000;
        failOver(
                "CREATE TABLE unsent" + ROWS,
                "INSERT INTO grown SELECT * FROM unsent",
                "CREATE DATABASE unsent" + (hasStrategy ? " STRATEGY FILE_COPY" : ""));
        List.of(
                        "DROP TABLE dropped",
                        "TRUNCATE truncated",
                        "DELETE FROM vacuumed WHERE id > 10",
                        "VACUUM vacuumed",
                        "DROP DATABASE dropped",
                        "VACUUM FULL pg_class",
                        "VACUUM FULL pg_authid")
                .forEach(b::execute);

        crashRewindAt(Boundary.MARKER_SET);
        a.done(a.server().rejoinSteps().orElseThrow().resumeRewind(b.asUpstream(), LIMIT));

        Path relations = retained().copies().get(0).path().resolve("relations");
        assertThat(relations.resolve(dropped)).doesNotExist();
        assertThat(relations.resolve(vacuumed + ".from-8192")).isNotEmptyFile();

        assertThat(a.server().undecidedRelations().decide()).isTrue();

        assertThat(retained().missingOnSource()).isEmpty();
        assertThat(relations.resolve(vacuumed + ".from-8192")).doesNotExist();
        assertThat(relations.resolve(grown + ".from-" + bytesAtFork)).isNotEmptyFile();
        assertThat(new RetainedInventory(a.server().context())
                        .entries()
                        .get(0)
                        .discarded()
                        .orElseThrow())
                .contains("bytes of WAL", "of table and index files");
        retained().removeBeyondQuota(retained().quota(), Optional.empty());
        assertThat(relations).doesNotExist();
    }

    @Test
    void without_an_answer_missing_files_stay_under_the_quota_until_the_agent_of_the_source_answers() throws Exception {
        String dropped = table("dropped");
        String lost = table("lost");
        a.execute("CREATE DATABASE gone");
        String database = "base/"
                + a.query("SELECT oid FROM pg_database WHERE datname = 'gone'").get(0);
        servers.makeStandby(b, a);
        checkpoint();
        Files.delete(b.dataFile(lost));
        FileTree.remove(b.dataFile(database));
        failOver("CREATE TABLE unsent ()");
        b.execute("DROP TABLE dropped");
        a.server().undecidedRelations().askThrough(SourceAgent.NONE);

        a.done(a.server().rewindTo(b.asUpstream(), LIMIT));

        Path relations = retained().copies().get(0).path().resolve("relations");
        assertThat(a.server().undecidedRelations().decide()).isFalse();
        assertThat(List.of(dropped, lost))
                .allSatisfy(name -> assertThat(relations.resolve(name)).isNotEmptyFile());
        assertThat(problems()).doesNotContain(ProblemCode.RELATION_DATA_MISSING);

        assertThat(a.restartAgent().undecidedRelations().decide()).isTrue();

        assertThat(relations.resolve(dropped)).doesNotExist();
        Path missing = retained().missingOnSource().get(0).resolve("relations");
        assertThat(List.of(lost, database + "/1259", database + "/pg_filenode.map", database + "/PG_VERSION"))
                .allSatisfy(name -> assertThat(missing.resolve(name)).isNotEmptyFile());
        assertThat(problems()).contains(ProblemCode.RELATION_DATA_MISSING);
    }

    @Test
    void lost_data_that_does_not_fit_prevents_the_rewind_and_dropped_data_does_not() throws Exception {
        String name = table("large");
        servers.makeStandby(b, a);
        checkpoint();
        shorten(b.dataFile(name));
        failOver("CREATE TABLE unsent ()");
        long bytes = Files.getFileStore(servers.root()).getTotalSpace() / 8192 * 8192;
        try (RandomAccessFile sparse = new RandomAccessFile(a.dataFile(name).toFile(), "rw")) {
            sparse.setLength(bytes);
        }

        assertThat(a.failed(a.server().rewindTo(b.asUpstream(), LIMIT))).contains("not enough disk space to retain it");
        assertThat(a.dataFile(name)).hasSize(bytes);
        assertThat(problems()).contains(ProblemCode.RELATION_DATA_MISSING);

        b.execute("DROP TABLE large");
        // Without an answer, the rewind must find the removal in the WAL itself.
        a.server().undecidedRelations().askThrough(SourceAgent.NONE);
        a.done(a.server().rewindTo(b.asUpstream(), LIMIT));
    }

    @Test
    void a_clone_of_a_standby_notices_only_real_gaps_and_the_standby_remembers_them() throws Exception {
        List<String> names = List.of(table("missing"), table("shortened"), table("zeroed"));
        servers.makeStandby(b, a);
        addHarmlessFiles();
        table("recent");
        ServerContext clone = servers.node(2).server().context();
        cloneStandby(clone);

        Files.delete(b.dataFile(names.get(0)));
        shorten(b.dataFile(names.get(1)));
        Files.write(b.dataFile(names.get(2)), new byte[(int) Files.size(a.dataFile(names.get(2)))]);
        assertThatThrownBy(() -> cloneStandby(clone)).hasMessageContaining("lacks data of");
        List<MissingData> found = clone.problems().missingData();
        assertThat(found).extracting(missing -> missing.path().text()).hasSameElementsAs(names);

        assertThat(isDamaged(a, found)).isFalse();
        assertThat(isDamaged(b, found)).isTrue();
        a.execute("UPDATE missing SET id = 0 WHERE id = 1");
        checkpoint();
        assertThat(isDamaged(b, List.of())).isTrue();
        assertThat(b.server().context().files().damage()).content().contains(names.get(0));

        a.execute("DROP TABLE missing; TRUNCATE zeroed");
        checkpoint();
        assertThat(isDamaged(b, List.of())).isTrue();
        Files.write(b.dataFile(names.get(1)), Files.readAllBytes(a.dataFile(names.get(1))));
        assertThat(isDamaged(b, List.of())).isFalse();
    }

    @Test
    void a_checksum_failure_outlasts_a_crash_and_a_rewind_but_not_a_clone() throws Exception {
        String name = table("flipped");
        servers.makeStandby(b, a);
        byte[] bytes = Files.readAllBytes(b.dataFile(name));
        bytes[8000] ^= 1;
        Files.write(b.dataFile(name), bytes);
        assertThat(isDamaged(b, List.of())).isFalse();
        assertThatThrownBy(() -> b.query("SELECT count(*) FROM flipped")).hasStackTraceContaining("invalid page");
        servers.await(() -> isDamaged(b, List.of()), () -> "the failure is noticed");

        failOver("SELECT 1");
        assertThat(b.server().kill(LIMIT)).isTrue();
        assertThat(isDamaged(b, List.of())).isTrue();
        a.done(a.server().startFenced(LIMIT));
        servers.promote(a, 5);
        b.done(b.server().rewindTo(a.asUpstream(), LIMIT));
        assertThat(isDamaged(b, List.of())).isTrue();
        b.done(b.server().cloneFrom(a.asUpstream(), LIMIT));
        servers.startStandby(b, a);
        assertThat(isDamaged(b, List.of())).isFalse();
    }

    /** Checks the node as a newly started agent does. */
    private static boolean isDamaged(TestServer node, List<MissingData> reported) {
        try (ServerHealth health = new ServerHealth(node.server().context(), System::nanoTime)) {
            health.poll(true);
            health.checkDamage(reported);
            return health.report().has(HealthCondition.DATA_DAMAGED);
        }
    }

    private void cloneStandby(ServerContext clone) throws Exception {
        CloneSource source = new PrimaryCheckedSource(
                clone, new BaseBackup(clone, b.asUpstream(), a.asUpstream(), 0), List.of(a.asUpstream()));
        new CloneRun(clone, () -> {}).run(source, a.asUpstream(), false, () -> {}, LIMIT);
    }

    /** Gives only the primary unlogged rows, orphaned and temporary files, and empty pages. */
    private void addHarmlessFiles() throws IOException {
        a.execute("CREATE UNLOGGED TABLE unlogged" + ROWS);
        Path file = a.dataFile(table("padded"));
        checkpoint();
        Files.copy(file, file.resolveSibling("999999"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.copy(file, file.resolveSibling("t3_999998"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.copy(file, file.resolveSibling("999997"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.write(file.resolveSibling("999997"), new byte[0]);
        Files.write(file, new byte[16384], StandardOpenOption.APPEND);
    }

    private void crashRewindAt(Boundary boundary) throws InterruptedException {
        InterruptedRejoinIT.crashAgentAt(a, boundary, server -> server.rewindTo(b.asUpstream(), LIMIT));
    }

    private void failOver(String... unsent) {
        b.done(b.server().stopReceiver(b.epoch(), LIMIT));
        List.of(unsent).forEach(a::execute);
        assertThat(a.server().kill(LIMIT)).isTrue();
        servers.promote(b, 3);
    }

    private void checkpoint() {
        a.execute("CHECKPOINT");
        String replayed = "SELECT 1 WHERE pg_last_wal_replay_lsn() >= '"
                + a.query("SELECT pg_current_wal_flush_lsn()").get(0) + "'";
        servers.await(() -> !b.query(replayed).isEmpty(), () -> "the standby has replayed the checkpoint");
        b.execute("CHECKPOINT");
    }

    private String table(String name) {
        a.execute("CREATE TABLE " + name + " WITH (autovacuum_enabled = off)" + ROWS);
        return fileOf(name);
    }

    private String fileOf(String table) {
        return a.query("SELECT pg_relation_filepath('" + table + "')").get(0);
    }

    private static void shorten(Path file) throws IOException {
        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 16384));
    }

    private RetainedRejoinData retained() {
        return RetainedRejoinData.of(a.server().context());
    }

    private List<ProblemCode> problems() {
        RetainedDataReport.of(a.server().context()).refresh();
        return a.server().context().problems().remarks().problems().stream()
                .map(Remark::code)
                .toList();
    }
}
