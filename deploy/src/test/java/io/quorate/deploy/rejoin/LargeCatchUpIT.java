package io.quorate.deploy.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.deploy.harness.BackupRepository;
import io.quorate.deploy.harness.LargeDatabase;
import io.quorate.deploy.harness.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lets nodes return after the primary has removed the WAL that they need, and requires that they keep their files. */
@Tag("slow")
@Tag("rejoin")
@Tag("large")
@Tag("extended")
class LargeCatchUpIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(180 + LargeDatabase.MEGABYTES / 10);
    private static final String CONTENT = "SELECT count(*) || ' ' || sum(id) FROM later";

    private final LocalCluster cluster = LocalCluster.up(3, BackupRepository.LONG_LEASE);
    private final BackupRepository repository = new BackupRepository(cluster);

    LargeCatchUpIT() throws IOException {}

    @AfterEach
    void stop() throws IOException {
        repository.close();
    }

    @Test
    void a_standby_and_a_former_primary_return_without_a_clone() throws Exception {
        LargeDatabase.fill(cluster);
        repository.turnOn();
        cluster.succeed("clusterctl", "settings", "set", "max_slot_wal_keep_size=256MB", "wal_keep_size=0");
        repository.sql("CREATE TABLE later (id int, payload text); ALTER TABLE later ALTER payload SET STORAGE PLAIN");
        String primary = repository.primary();
        String standby = cluster.dataNamesExcept(primary).get(0);

        cluster.crash(standby, "host");
        returnLate(standby, "standby", "the catch-up from the WAL archive finished");

        // The stopped WAL senders ensure that no standby receives this row, so the primary has to be rewound. A standby
        // reconnects when it becomes synchronous, and would get a new WAL sender if it had none at this moment.
        repository.sql("DO $$ BEGIN WHILE (SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"
                + " AND backend_start < clock_timestamp() - interval '5s') < 2"
                + " LOOP PERFORM pg_sleep(0.1), pg_stat_clear_snapshot(); END LOOP; EXECUTE format('COPY (SELECT WHERE false) TO PROGRAM %L',"
                + " (SELECT 'kill -STOP ' || string_agg(pid::text, ' ') FROM pg_stat_replication)); END $$;"
                + " SET synchronous_commit = local; INSERT INTO later VALUES (-1, 'lost')");
        cluster.crash(primary, "host");
        cluster.await(
                "another node is the primary",
                TIMEOUT,
                status -> status.primary().filter(name -> !name.equals(primary)).isPresent());
        returnLate(primary, "former primary", "rewind to \\w+ finished");
    }

    private void returnLate(String node, String role, String logged) throws IOException {
        Path table = cluster.data(node)
                .resolve(repository.sql("SELECT pg_relation_filepath('" + LargeDatabase.table(1) + "')"));
        Object inode = Files.getAttribute(table, "unix:ino");
        String needed = repository.sql("SELECT pg_walfile_name(pg_current_wal_insert_lsn())");
        for (int i = 0; i < 8; i++) {
            repository.sql("INSERT INTO later SELECT generate_series(1, 8400), repeat('x', 8000)");
        }
        repository.awaitArchived();
        repository.sql("CHECKPOINT");
        assertThat(cluster.data(repository.primary()).resolve("pg_wal/" + needed))
                .doesNotExist();
        // This row is not archived, so the node has it only if it streams.
        repository.sql("INSERT INTO later VALUES (1, 'streamed')");
        String expected = repository.sql(CONTENT);

        long start = System.nanoTime();
        cluster.start(node);
        cluster.await(
                node + " is a synchronous standby",
                TIMEOUT,
                status -> status.isStreaming(node)
                        && status.established()
                                .filter(nodes -> nodes.contains(node))
                                .isPresent());
        System.out.printf(
                "catch-up of a %s with %d MB of data: synchronous after %.1f s%n",
                role, LargeDatabase.MEGABYTES, (System.nanoTime() - start) / 1e9);

        cluster.awaitThat(
                node + " has all rows",
                TIMEOUT,
                () -> cluster.run("psql", node, "-AtXqc", CONTENT)
                        .stdout()
                        .strip()
                        .equals(expected));
        assertThat(Files.getAttribute(table, "unix:ino")).isEqualTo(inode);
        assertThat(cluster.node(node)).isDirectoryNotContaining("glob:**/data.moved-*");
        assertThat(cluster.node(node).resolve("log/agent.log")).content().containsPattern(logged);
    }
}
