package io.quorate.agent.postgres.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.consensus.needs.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the cause of a failed start is determined wherever PostgreSQL logs, and in any language. */
@Tag("degradation")
class UnheardStartIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;
    private static final String ELSEWHERE = "logging_collector = on\nlog_destination = csvlog\n";

    private TestServers servers;
    private TestServer a;

    @BeforeEach
    void create() throws IOException {
        servers = TestServers.create(1);
        a = servers.node(0);
        servers.initialise(a);
    }

    @AfterEach
    void remove() throws IOException {
        servers.close();
    }

    @Test
    void attributes_a_failed_start_to_the_data_wherever_the_server_logs() throws IOException {
        a.done(a.server().startFenced(LIMIT));
        a.done(a.server().stopFast(LIMIT));
        breakSlot();

        for (String log : List.of(ELSEWHERE, "log_destination = syslog\n", "log_min_messages = panic\n")) {
            Files.writeString(a.settings().userConfig(), log);

            assertIsForData(a.server().startFenced(LIMIT));
        }
    }

    @Test
    void attributes_a_failed_start_to_the_data_in_any_language() throws IOException, InterruptedException {
        useGermanLocale();
        Files.writeString(a.settings().userConfig(), "lc_messages = 'de_DE.UTF-8'\n");
        a.done(a.server().startFenced(LIMIT));
        Needs.requirePostgresFeature(a.log().contains("Datenbanksystem"), "the German translation");
        a.done(a.server().stopFast(LIMIT));
        breakSlot();

        assertIsForData(a.server().startFenced(LIMIT));
    }

    @Test
    void server_that_starts_uses_the_configured_log_destination() throws IOException {
        Files.writeString(a.settings().userConfig(), ELSEWHERE + "log_directory = 'my log'\n");

        a.done(a.server().startFenced(LIMIT));

        assertThat(a.query("SHOW logging_collector")).isEqualTo(List.of("on"));
        try (Stream<Path> logs = Files.list(a.dataFile("my log"))) {
            assertThat(logs).isNotEmpty();
        }
        assertThat(a.server().problems()).isEmpty();
    }

    private static void assertIsForData(ActionResult<?> result) {
        assertThat(result)
                .isInstanceOfSatisfying(
                        ActionResult.Failed.class,
                        failed -> assertThat(failed.isCausedByData())
                                .as(failed.reason())
                                .isTrue());
    }

    /** Creates a replication slot with unreadable state, which prevents PostgreSQL from starting. */
    private void breakSlot() throws IOException {
        Path slot = Files.createDirectory(a.dataFile("pg_replslot/broken"));
        Files.write(slot.resolve("state"), new byte[200]);
        Object owner = Files.getAttribute(a.settings().data(), "posix:owner");
        Files.setAttribute(slot, "posix:owner", owner);
        Files.setAttribute(slot.resolve("state"), "posix:owner", owner);
    }

    /** Makes PostgreSQL's programs use a German locale from a directory of this test. */
    private void useGermanLocale() throws IOException, InterruptedException {
        Path languages = Files.createDirectory(servers.root().resolve("languages"));
        ProgramRun made = new Programs()
                .run(List.of("localedef", "-i", "de_DE", "-f", "UTF-8", languages + "/de_DE.UTF-8"), Map.of(), LIMIT);
        Needs.require(made.isSuccess(), "the package locales");
        Path binaries = Files.createDirectory(servers.root().resolve("bin"));
        try (Stream<Path> programs = Files.list(a.settings().binaries())) {
            for (Path program : programs.toList()) {
                Path german = Files.writeString(
                        binaries.resolve(program.getFileName()),
                        "#!/bin/sh\nLOCPATH=" + languages + " exec " + program + " \"$@\"\n");
                Files.setPosixFilePermissions(german, PosixFilePermissions.fromString("rwxr-xr-x"));
            }
        }
        a.restartAgent(a.settings().divergentWalQuota(), binaries);
    }
}
