package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

/** Tests that the timeouts between Quorate's nodes do not apply to other replication clients and servers. */
@Tag("slow")
@Tag("slots")
class LogicalReplicationIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    /** The time for which one side is silent. It exceeds the 5s between nodes, and is far below PostgreSQL's 60s. */
    private static final int SILENT_SECONDS = 8;

    private static final String SENDERS = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'";

    private static final Pattern TIMEOUT = Pattern.compile("due to (replication )?timeout");

    private TestServers servers;
    private TestServer publisher;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(2);
        publisher = servers.node(0);
        servers.initialise(publisher);
        Files.writeString(
                publisher.settings().userConfig(),
                "wal_level = logical\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        Files.writeString(publisher.settings().userHba(), "host all,replication all 127.0.0.1/32 trust\n");
        publisher.done(publisher.server().startFenced(LIMIT));
        servers.promote(publisher, 2);
        publisher.execute("ALTER ROLE app REPLICATION");
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    private TestServer subscribe() {
        TestServer subscriber = servers.node(1);
        servers.makePrimary(subscriber);
        publisher.execute("CREATE TABLE sent(n int PRIMARY KEY); CREATE PUBLICATION sent FOR TABLE sent");
        subscriber.execute("CREATE TABLE sent(n int PRIMARY KEY)");
        subscriber.execute("CREATE SUBSCRIPTION sent CONNECTION 'host=127.0.0.1 user=postgres dbname=postgres port="
                + publisher.settings().port() + "' PUBLICATION sent WITH (copy_data = false)");
        awaitSenders(1);
        return subscriber;
    }

    private void awaitSenders(int count) {
        servers.await(() -> publisher.query(SENDERS).equals(List.of(String.valueOf(count))), () -> count + " stream");
    }

    private void awaitRowsWithoutTimeout(TestServer subscriber, String rows) {
        servers.await(
                () -> TIMEOUT.matcher(servers.logs()).find()
                        || subscriber.query("SELECT count(*) FROM sent").contains(rows),
                () -> "the subscriber has " + rows + " rows");
        assertThat(servers.logs()).doesNotContainPattern(TIMEOUT);
    }

    @Test
    void a_primary_publishes_a_transaction_that_the_subscriber_applies_slowly() {
        TestServer subscriber = subscribe();
        subscriber.execute("CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep("
                + SILENT_SECONDS + "); RETURN new; END';"
                + " CREATE TRIGGER slow BEFORE INSERT ON sent FOR EACH ROW WHEN (new.n = 1) EXECUTE FUNCTION slow();"
                + " ALTER TABLE sent ENABLE ALWAYS TRIGGER slow");

        publisher.execute("INSERT INTO sent SELECT generate_series(1, 1000)");

        awaitRowsWithoutTimeout(subscriber, "1000");
    }

    /** A suspended WAL sender stands for one that decodes a large transaction without published changes. */
    @Test
    void a_primary_subscribes_to_a_publisher_that_is_silent_for_a_while() throws Exception {
        TestServer subscriber = subscribe();
        String sender = publisher
                .query("SELECT pid FROM pg_stat_replication WHERE state = 'streaming'")
                .get(0);

        signal("STOP", sender);
        publisher.execute("INSERT INTO sent VALUES (1)");
        publisher.execute("SELECT pg_sleep(" + SILENT_SECONDS + ")");
        signal("CONT", sender);

        awaitRowsWithoutTimeout(subscriber, "1");
        assertThat(subscriber.query("SHOW wal_retrieve_retry_interval")).containsExactly("5s");
    }

    @Test
    void the_primary_still_disconnects_its_own_standby_when_that_is_silent() throws Exception {
        publisher.execute("ALTER SYSTEM SET wal_sender_timeout = 0");
        publisher.execute("SELECT pg_reload_conf()");
        TestServer standby = servers.node(1);
        servers.makeStandby(standby, publisher);
        awaitSenders(1);
        String receiver = standby.query("SELECT pid FROM pg_stat_wal_receiver").get(0);

        signal("STOP", receiver);

        awaitSenders(0);
        assertThat(publisher.log()).contains("terminating walsender process due to replication timeout");
    }

    @Test
    void consumers_that_never_reply_do_not_prevent_a_clean_shutdown() throws Exception {
        publisher.execute("ALTER SYSTEM SET wal_sender_timeout = 0");
        publisher.execute("SELECT pg_reload_conf()");
        publisher.executeIn("appdb", "SELECT pg_create_logical_replication_slot('changes', 'test_decoding')");
        String replication = "&assumeMinServerVersion=13&preferQueryMode=simple&replication=";
        try (Connection logical = publisher.connectAsApplication(replication + "database");
                Connection physical = publisher.connectAsApplication(replication + "true")) {
            PGReplicationStream changes = logical.unwrap(PGConnection.class)
                    .getReplicationAPI()
                    .replicationStream()
                    .logical()
                    .withSlotName("changes")
                    .start();
            PGReplicationStream wal = physical.unwrap(PGConnection.class)
                    .getReplicationAPI()
                    .replicationStream()
                    .physical()
                    .withStartPosition(LogSequenceNumber.valueOf(
                            publisher.query("SELECT pg_current_wal_flush_lsn()").get(0)))
                    .start();
            awaitSenders(2);
            // The changes fill the sockets of both consumers.
            publisher.executeIn(
                    "appdb", "CREATE TABLE wide AS SELECT repeat('x', 1000) FROM generate_series(1, 30000)");
            assertThat(List.of(changes, wal)).noneMatch(PGReplicationStream::isClosed);

            assertThat(publisher
                            .done(publisher.server().shutDown(Duration.ofSeconds(15)))
                            .timeline()
                            .number())
                    .isEqualTo(2);
        }
    }

    private static void signal(String name, String pid) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder("/bin/sh", "-c", "kill -s " + name + " " + pid)
                        .start()
                        .waitFor())
                .isZero();
    }
}
