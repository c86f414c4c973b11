package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A primary and its standby with two tablespaces, for tests that compare the data of both after a rejoin. */
final class RejoinedPair implements AutoCloseable {
    static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    private static final String CHECK_INDEXES = """
            SELECT count(bt_index_check(c.oid, true)) FROM pg_class c JOIN pg_am am ON am.oid = c.relam
             WHERE am.amname = 'btree' AND c.relkind = 'i' AND c.relpersistence = 'p'""";

    final TestServers servers = TestServers.create(2);
    final TestServer a = servers.node(0);
    final TestServer b = servers.node(1);

    RejoinedPair() throws IOException {}

    void start() throws IOException {
        servers.makePrimary(a);
        // Autovacuum would change a template at an unpredictable time.
        a.execute("ALTER SYSTEM SET autovacuum = off");
        a.execute("ALTER SYSTEM SET allow_in_place_tablespaces = on");
        a.execute("SELECT pg_reload_conf()");
        for (String database : databases(a)) {
            a.executeIn(database, "CREATE EXTENSION amcheck");
        }
        for (String name : List.of(RandomDdl.FOR_DATABASES, RandomDdl.FOR_TABLES)) {
            TestServers.makeDirectory(servers.root().resolve(name));
            a.execute(
                    "CREATE TABLESPACE " + name + " LOCATION '" + servers.root().resolve(name) + "'");
        }
        b.done(b.server().cloneFrom(a.asUpstream(), LIMIT));
        // On one host, the clone has put its tablespaces inside those of the primary.
        for (Path link : LinkedDirectories.tablespaceLinks(b.settings().data())) {
            Path moved = Files.move(link.toRealPath(), servers.root().resolve("b-" + link.getFileName()));
            Files.delete(link);
            Files.createSymbolicLink(link, moved);
        }
        servers.startStandby(b, a);
    }

    /** Returns the clause with which CREATE DATABASE copies the files of its template. */
    String fileCopy() {
        return DataDirectoryProbe.majorVersion(a.settings().data()).orElseThrow() >= 15 ? " STRATEGY FILE_COPY" : "";
    }

    /** Stops the replication, and gives the primary a transaction that the standby lacks. */
    void disconnect() {
        awaitReplay(b, a);
        b.done(b.server().stopReceiver(b.epoch(), LIMIT));
        a.execute("CREATE TABLE unsent ()");
    }

    void failOver() {
        assertThat(a.server().kill(LIMIT)).isTrue();
        servers.promote(b, 3);
    }

    /** Rejoins the old primary as its agent does, and returns the reason if it had to be cloned. */
    Optional<String> rejoin(ActionResult<Void> rewind) {
        if (rewind instanceof ActionResult.Failed<Void> failed) {
            assertThat(failed.isCausedByData()).as(failed.reason()).isTrue();
            servers.makeStandby(a, b);
            return Optional.of(failed.reason());
        }
        a.done(a.server().follow(b.asUpstream(), LIMIT));
        return Optional.empty();
    }

    Optional<String> rejoin() {
        return rejoin(a.server().rewindTo(b.asUpstream(), LIMIT));
    }

    void awaitReplay(TestServer standby, TestServer primary) {
        awaitReplay(servers, standby, primary);
    }

    static void awaitReplay(TestServers servers, TestServer standby, TestServer primary) {
        primary.execute("SELECT txid_current(), pg_logical_emit_message(true, 'test', '')");
        String replayed = "SELECT 1 WHERE pg_last_wal_replay_lsn() >= '"
                + primary.query("SELECT pg_current_wal_flush_lsn()").get(0) + "'";
        servers.await(() -> !standby.query(replayed).isEmpty(), () -> "the standby has replayed all WAL");
    }

    /** Compares the dumps of all databases, and checks all B-tree indexes of the standby against their tables. */
    void assertSameData(TestServer standby, TestServer primary) throws IOException {
        awaitReplay(standby, primary);
        assertThat(databases(standby)).isEqualTo(databases(primary));
        for (String database : databases(primary)) {
            List<String> expected = dump(primary, database);
            List<String> actual = dump(standby, database);
            assertThat(actual.equals(expected))
                    .as("the dumps of %s are equal (%d and %d lines)", database, actual.size(), expected.size())
                    .isTrue();
            assertThat(standby.queryIn(database, CHECK_INDEXES)).doesNotContain("0");
        }
    }

    private static List<String> databases(TestServer node) {
        return node.query("SELECT datname FROM pg_database WHERE datallowconn ORDER BY 1");
    }

    private List<String> dump(TestServer node, String database) throws IOException {
        Path file = servers.root().resolve("dump.sql");
        String socket = node.query("SELECT split_part(current_setting('unix_socket_directories'), ',', 1)")
                .get(0);
        ProgramRun run = node.runManually(
                "pg_dump",
                "--host=" + socket.replace("\"", ""),
                "--port=" + node.settings().port(),
                "--no-unlogged-table-data",
                "--no-sync",
                "--file=" + file,
                database);
        assertThat(run.isSuccess()).as(run.summary()).isTrue();
        // A standby's sequences are ahead, and each dump has a random key.
        return Files.readAllLines(file).stream()
                .filter(line -> !line.matches("SELECT pg_catalog.setval.*|\\\\(un)?restrict .*"))
                .toList();
    }

    @Override
    public void close() throws IOException {
        servers.close();
    }
}
