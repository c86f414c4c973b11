package io.quorate.agent.postgres.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.os.ProcessStatus;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.agent.postgres.monitor.ProgramCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

@Tag("maintenance")
class ServerStopIT {
    private static final Duration LIMIT = TestServers.OPERATION_LIMIT;

    /** Stops a server for the second time, as a switchover does. The suspended logging collector stands for any process that has yet to exit. */
    @Test
    void a_server_that_is_already_exiting_is_not_reported_as_killed() throws IOException {
        Logger logger = (Logger) LoggerFactory.getLogger(ServerStop.class);
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        logger.addAppender(events);
        try (TestServers servers = TestServers.create(1)) {
            TestServer server = servers.node(0);
            Files.writeString(
                    server.settings().userConfig(),
                    "logging_collector = on\n",
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
            servers.makePrimary(server);
            long collector = server.processes().all().stream()
                    .filter(pid ->
                            String.join(" ", ProcessStatus.argumentsOf(pid)).matches(".*: (sys)?logger.*"))
                    .findFirst()
                    .orElseThrow();
            long postmaster = server.processes().postmaster().orElseThrow();
            StandInServer.signal("-STOP", collector);
            StandInServer.signal("-INT", postmaster);
            servers.await(() -> Files.notExists(server.dataFile("postmaster.pid")), () -> "the postmaster exits");

            server.done(server.server().stopFast(LIMIT));

            assertThat(server.processes().all()).isEmpty();
            assertThat(events.list).isEmpty();
        } finally {
            logger.detachAppender(events);
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"exit 127, true", "exec sleep 60, false"})
    void a_planned_stop_is_refused_if_postgres_fails_or_hangs(String script, boolean isReported) throws IOException {
        try (TestServers servers = TestServers.create(1)) {
            TestServer server = servers.node(0);
            servers.makePrimary(server);
            Path programs = servers.root().resolve("programs");
            TestServers.makeDirectory(programs);
            Files.createSymbolicLink(
                    programs.resolve("pg_ctl"), server.settings().binaries().resolve("pg_ctl"));
            Files.setPosixFilePermissions(
                    Files.writeString(programs.resolve("postgres"), "#!/bin/sh\n" + script + "\n"),
                    PosixFilePermissions.fromString("rwxr-xr-x"));
            LocalPostgresServer agent = server.restartAgent(server.settings().divergentWalQuota(), programs);

            assertThat(agent.checkpoint(LIMIT)).isInstanceOfSatisfying(ActionResult.Failed.class, failed -> {
                assertThat(failed.reason()).contains("cannot start PostgreSQL's programs");
                assertThat(failed.isBeforeStart()).isTrue();
            });
            assertThat(new ProgramCheck(agent.context()).hasFailed()).isEqualTo(isReported);
        }
    }
}
