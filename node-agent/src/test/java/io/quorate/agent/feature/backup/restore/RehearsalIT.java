package io.quorate.agent.feature.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clones a standby for a rehearsal, and checks that nothing in the clone reaches the cluster or its publisher. */
@Tag("slow")
@Tag("adoption")
class RehearsalIT {
    private final TestServers servers = TestServers.create(2);
    private final TestServer primary = servers.node(0);
    private final TestServer standby = servers.node(1);
    private final Path directory = servers.root().resolve("trial");
    private final int port = FreePorts.next();
    private final IsolatedCopy copy = new IsolatedCopy(
            new IsolatedCopy.Request(
                    directory,
                    standby.settings().binaries(),
                    standby.settings().superuser(),
                    Optional.of(standby.settings())),
            standby.account());

    RehearsalIT() throws IOException {}

    @AfterEach
    void remove() throws IOException, InterruptedException {
        var _ = copy.remove();
        servers.close();
    }

    @Test
    void the_clone_is_writable_and_starts_nothing_that_reaches_other_servers() throws Exception {
        Path location = servers.root().resolve("space");
        TestServers.makeDirectory(location);
        TestServers.makeDirectory(directory);
        assertThat(standby.failed(rehearse(port))).contains("must be running");
        servers.makePrimary(primary);
        primary.execute("CREATE TABLESPACE fast LOCATION '" + location + "'");
        primary.execute("CREATE TABLE orders (id int) TABLESPACE fast");
        primary.execute(
                "CREATE SUBSCRIPTION feed CONNECTION 'host=" + location + "' PUBLICATION feed WITH (connect = false)");
        primary.execute("ALTER SUBSCRIPTION feed ENABLE");
        primary.execute(
                "CREATE FOREIGN DATA WRAPPER w; CREATE SERVER billing FOREIGN DATA WRAPPER w OPTIONS (host 'erp', password 'hidden')");
        servers.makeStandby(standby, primary);
        for (String setting :
                List.of("work_mem = '12MB'", "shared_preload_libraries = pg_prewarm", "archive_mode = always")) {
            standby.execute("ALTER SYSTEM SET " + setting);
        }
        primary.execute("INSERT INTO orders VALUES (1)");
        servers.await(() -> !standby.query("TABLE orders").isEmpty(), servers::logs);
        assertThat(standby.failed(rehearse(standby.settings().port()))).contains("belongs to this node");
        assertThat(standby.failed(rehearse(primary.settings().port()))).contains("could not listen");

        assertThat(String.join("\n", standby.done(rehearse(port))))
                .contains("in the copy: feed", "billing (host=erp)")
                .doesNotContain("hidden");

        assertThat(sql("INSERT INTO orders VALUES (2); SELECT count(*) FROM orders"))
                .isEqualTo("2");
        assertThat(
                        sql(
                                "SELECT current_setting('work_mem'), current_setting('archive_mode'), current_setting('pg_prewarm.autoprewarm')"))
                .isEqualTo("12MB|off|on");
        assertThat(directory.resolve("log/postgresql.log")).content().contains("too many background workers");
        assertThat(sql("SELECT pg_tablespace_location(max(oid)) FROM pg_tablespace"))
                .startsWith(directory.toString());
        String system = "SELECT system_identifier FROM pg_control_system()";
        assertThat(standby.query(system)).doesNotContain(sql(system));
        // This statement would fail if it tried to drop the publisher's slot.
        assertThat(sql("DROP SUBSCRIPTION feed")).isEmpty();
        assertThat(standby.failed(rehearse(port))).contains("already has a copy", "rehearse --remove");

        standby.done(copy.remove());
        assertThat(directory).doesNotExist();
        assertThat(standby.query("TABLE orders")).containsExactly("1");
        assertThat(standby.query("SELECT subslotname FROM pg_subscription WHERE subenabled"))
                .containsExactly("feed");
    }

    @Test
    void the_creation_of_a_tablespace_is_not_replayed_into_the_directory_of_the_node() throws Exception {
        Path location = servers.root().resolve("space");
        TestServers.makeDirectory(location);
        TestServers.makeDirectory(directory);
        servers.makePrimary(primary);
        servers.makeStandby(standby, primary);
        primary.execute("CREATE TABLESPACE fast LOCATION '" + location + "'");
        awaitReplay();
        assertThat(standby.failed(rehearse(port))).contains("creates a tablespace");

        primary.execute("SELECT pg_switch_wal(); CHECKPOINT");
        awaitReplay();
        standby.done(rehearse(port));
        assertThat(sql("SELECT pg_tablespace_location(max(oid)) FROM pg_tablespace"))
                .startsWith(directory.toString());
    }

    private void awaitReplay() {
        String query = "SELECT 1 WHERE pg_last_wal_replay_lsn() >= '"
                + primary.query("SELECT pg_current_wal_flush_lsn()").get(0) + "'";
        servers.await(() -> !standby.query(query).isEmpty(), servers::logs);
    }

    private ActionResult<List<String>> rehearse(int on) throws InterruptedException {
        return copy.rehearse(on, phase -> {});
    }

    private String sql(String statements) {
        return standby.runManually(
                        "psql",
                        "-XAtqc",
                        statements,
                        "host=%s/socket port=%d user=%s dbname=postgres"
                                .formatted(directory, port, standby.settings().superuser()))
                .output()
                .strip();
    }
}
