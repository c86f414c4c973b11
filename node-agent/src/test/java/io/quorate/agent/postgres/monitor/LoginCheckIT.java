package io.quorate.agent.postgres.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.observation.Defect;
import io.quorate.agent.core.observation.HealthCondition;
import io.quorate.agent.core.observation.HealthIssue;
import io.quorate.agent.core.observation.HealthReport;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks how the errors of a real server's logins are classified. Each poll advances the clock of the checks. */
@Tag("monitoring")
class LoginCheckIT {
    private final AtomicLong clock = new AtomicLong();
    private TestServers servers;
    private TestServer server;
    private ServerHealth health;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.encrypted(1);
        server = servers.node(0);
        servers.makePrimary(server);
        health =
                new ServerHealth(ServerContext.of(server.settings(), server.account(), server.processes()), clock::get);
        assertThat(afterAMinute().issues()).isEmpty();
    }

    @AfterEach
    void remove() throws IOException {
        health.close();
        servers.close();
    }

    @Test
    @Requires(minPostgres = 15)
    void removed_shared_memory_files_are_recognized() throws IOException, InterruptedException {
        for (long pid : server.processes().all()) {
            shell("grep -so '/dev/shm/PostgreSQL\\.[0-9]*$' /proc/" + pid + "/maps | xargs rm -f");
        }

        assertOnly(HealthCondition.SHARED_MEMORY_LOST);
    }

    @Test
    void a_missing_or_unreadable_shared_catalog_file_is_recognized() throws IOException {
        Path file = server.dataFile("global/pg_filenode.map");
        Path moved = Files.move(file, servers.root().resolve("moved"));
        assertOnly(HealthCondition.CATALOG_UNREADABLE);

        Files.move(moved, file);
        assertThat(afterAMinute().issues()).isEmpty();

        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("---------"));
        assertOnly(HealthCondition.CATALOG_UNREADABLE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--nproc=1:", "--nofile=3:", "--nofile=9:"})
    void a_postmaster_at_a_limit_is_short_of_resources_and_does_not_count_as_hung(String limit)
            throws IOException, InterruptedException {
        assertThat(server.observe().process().isPrimary()).isTrue();
        limit(limit);

        assertOnly(HealthCondition.RESOURCES_EXHAUSTED);
        Awaitility.await()
                .during(Duration.ofSeconds(4))
                .until(() -> server.observe().process().isPrimary());
        limit("--nofile=1024:");
    }

    @Test
    void a_missing_session_library_is_no_fault_of_the_host() {
        server.execute("ALTER ROLE ALL SET session_preload_libraries = 'not_installed'");

        assertThatThrownBy(server::connectAsApplication)
                .isInstanceOfSatisfying(
                        SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo("58P01"));
        HealthReport report = afterAMinute();
        assertThat(report.issues())
                .extracting(HealthIssue::condition)
                .containsOnly(HealthCondition.CONNECTIONS_REFUSED);
        assertThat(report.fitness().defects()).extracting(Defect::kind).doesNotContain(Defect.Kind.SESSIONS);
    }

    private void assertOnly(HealthCondition condition) {
        assertThatThrownBy(() -> server.connectAsApplication("&loginTimeout=2")).isInstanceOf(SQLException.class);
        HealthReport report = afterAMinute();
        assertThat(report.issues())
                .extracting(HealthIssue::condition)
                .filteredOn(found -> found != HealthCondition.CHECK_FAILED)
                .containsExactly(condition);
        assertThat(report.fitness().defects()).extracting(Defect::kind).contains(Defect.Kind.SESSIONS);
    }

    private HealthReport afterAMinute() {
        for (int i = 0; i < 12; i++) {
            clock.addAndGet(Duration.ofSeconds(5).toNanos());
            health.poll(true);
        }
        return health.report();
    }

    /** Sets a soft limit as the owner of the postmaster, which needs no capability. */
    private void limit(String option) throws IOException, InterruptedException {
        long pid = server.processes().postmaster().orElseThrow();
        shell("setpriv --reuid $(stat -c %u /proc/" + pid + ") --regid $(stat -c %g /proc/" + pid
                + ") --keep-groups prlimit --pid " + pid + " " + option);
    }

    private static void shell(String command) throws IOException, InterruptedException {
        ProgramRun run = new Programs().run(List.of("sh", "-c", command), Map.of(), TestServers.OPERATION_LIMIT);
        assertThat(run.isSuccess()).as(run.summary()).isTrue();
    }
}
