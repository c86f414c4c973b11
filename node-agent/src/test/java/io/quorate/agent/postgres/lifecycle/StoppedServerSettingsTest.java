package io.quorate.agent.postgres.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.feature.settings.NodeSettings;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.postgres.config.RequiredMinimums;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.local.LocalPostgresServer;
import io.quorate.agent.postgres.monitor.DataDirectoryOwnership;
import io.quorate.consensus.model.NodeId;
import io.quorate.consensus.model.PostgresSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the handling of settings while no server is running. PostgreSQL's programs are replaced by scripts. */
class StoppedServerSettingsTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final String CONTROL = """
            cat <<'END'
            Database system identifier:           17710600275102560259
            Database cluster state:               shut down
            Latest checkpoint location:           0/1786CB8
            Latest checkpoint's TimeLineID:       5
            Min recovery ending loc's timeline:   0
            Data page checksum version:           1
            max_connections setting:              100
            END
            """;

    @TempDir
    private Path directory;

    private ServerContext context;

    @BeforeEach
    void install() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        ServerConfig settings = new ServerConfig(
                "main",
                new NodeId("node-a"),
                Files.createDirectory(directory.resolve("bin")),
                data,
                Files.createDirectory(directory.resolve("state")),
                "127.0.0.1",
                5432,
                directory.resolve("user.conf"),
                directory.resolve("user_hba.conf"),
                "postgres",
                directory.resolve("secrets"),
                "app",
                "appdb",
                1L << 30,
                new ReservedSpace(directory, 0));
        context = ServerContext.of(settings, ServerAccount.ofAgent(), new DataDirectoryProcesses(data));
    }

    private void program(String name, String script) throws IOException {
        Path file = context.settings().binaries().resolve(name);
        Files.writeString(file, "#!/bin/sh\n" + script);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void a_parameter_that_keeps_all_servers_down_can_be_corrected_although_there_are_hba_rules() throws Exception {
        List<String> lines = List.of("host all all all scram-sha-256");
        Files.writeString(context.files().clusterHbaRules(), lines.get(0) + "\n");
        DataDirectoryOwnership own = DataDirectoryOwnership.in(
                context.settings().data(), context.settings().state(), false);
        try (LocalPostgresServer server =
                new LocalPostgresServer(context.settings(), context.account(), context.processes(), own)) {
            NodeSettings settings = new NodeSettings(server.context(), own::isForeign);

            assertThat(settings.problems(new PostgresSettings(Map.of("ssl", "off"), lines, List.of()), LIMIT))
                    .isEmpty();
            assertThatThrownBy(() ->
                            settings.problems(new PostgresSettings(Map.of(), List.of("host x"), List.of()), LIMIT))
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void a_refused_session_is_blamed_on_settings_only_if_they_are_new_and_caused_it() throws IOException {
        SQLException noLibrary = new SQLException("could not access file \"no_such_library\"", "58P01");
        SQLException starting = new SQLException("the database system is starting up", "57P03");
        context.shared().put("work_mem = '8MB'\n");

        assertThatThrownBy(() -> SessionsRefused.throwIfCausedBySettings(noLibrary, context.shared()))
                .isInstanceOf(SessionsRefused.class)
                .hasMessageContaining("no_such_library");
        assertThatCode(() -> SessionsRefused.throwIfCausedBySettings(starting, context.shared()))
                .doesNotThrowAnyException();

        context.shared().startedWith(context.shared().current());
        assertThatCode(() -> SessionsRefused.throwIfCausedBySettings(noLibrary, context.shared()))
                .doesNotThrowAnyException();
    }

    @Test
    void a_value_that_alter_system_keeps_too_low_is_raised_only_once() throws Exception {
        program("pg_controldata", CONTROL);
        program("postgres", "echo 50\n");
        StartSettings settings = new StartSettings(context, true);
        settings.begin(Deadline.in(LIMIT));

        assertThat(settings.adjustAfterFailure(new OperationFailed("too low"), Deadline.in(LIMIT)))
                .isTrue();
        assertThat(settings.adjustAfterFailure(new OperationFailed("too low"), Deadline.in(LIMIT)))
                .isFalse();
    }

    @Test
    void new_settings_that_ask_for_less_than_the_primary_had_are_raised_before_the_first_start() throws Exception {
        program("pg_controldata", CONTROL);
        program("postgres", "echo 50\n");
        context.shared().put("max_connections = '50'\n");

        new StartSettings(context, true).begin(Deadline.in(LIMIT));

        assertThat(new RequiredMinimums(context).areRaised()).isTrue();
    }
}
