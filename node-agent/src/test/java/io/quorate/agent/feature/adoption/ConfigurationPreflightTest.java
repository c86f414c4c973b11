package io.quorate.agent.feature.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ReservedSpace;
import io.quorate.agent.core.server.ServerAccount;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.Deadline;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.consensus.model.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the report about a server's configuration files before its adoption. */
class ConfigurationPreflightTest {
    @TempDir
    Path root;

    private Path data;

    @BeforeEach
    void create() throws IOException {
        data = Files.createDirectory(root.resolve("data"));
    }

    @Test
    void warns_about_the_environment_file_of_a_debian_server()
            throws IOException, OperationFailed, InterruptedException {
        Files.writeString(data.resolve("environment"), "# VARIABLE = value\nAWS_SECRET = 'hunter2'\n");

        assertThat(check().warnings())
                .anyMatch(text -> text.contains("variables AWS_SECRET from"))
                .noneMatch(text -> text.contains("hunter2"));
    }

    @Test
    void lists_what_other_nodes_need_after_each_setting() throws IOException, OperationFailed, InterruptedException {
        Files.writeString(data.resolve("postgresql.auto.conf"), """
                shared_preload_libraries = 'pg_stat_statements'
                ssl_cert_file = '/etc/ssl/db1.pem'
                archive_command = '/opt/archive %p'
                lc_messages = 'de_DE.UTF-8'
                work_mem = '8MB'
                shared_buffers = '64GB'
                """);

        assertThat(check().shared())
                .anyMatch(
                        text -> text.startsWith("shared_preload_libraries") && text.endsWith("install it on each node"))
                .anyMatch(text -> text.startsWith("ssl_cert_file") && text.endsWith("its agent's certificate"))
                .anyMatch(text -> text.startsWith("archive_command") && text.endsWith("must exist on each node"))
                .anyMatch(text -> text.startsWith("lc_messages") && text.endsWith("each node needs that locale"))
                .anyMatch(text -> text.startsWith("shared_buffers") && text.contains("without enough memory"))
                .anyMatch(text -> text.startsWith("work_mem") && text.endsWith("auto.conf:5)"));
    }

    private AdoptionReport check() throws IOException, OperationFailed, InterruptedException {
        ServerConfig settings = new ServerConfig(
                "main",
                new NodeId("node-a"),
                Path.of("/bin"),
                data,
                root.resolve("state"),
                "127.0.0.1",
                5432,
                root.resolve("own.conf"),
                root.resolve("own_hba.conf"),
                "postgres",
                root.resolve("secrets"),
                "shop",
                "shop",
                1L << 30,
                new ReservedSpace(root, 0));
        AdoptionReport.Draft draft = new AdoptionReport.Draft(false);
        new ConfigurationPreflight(
                        ServerContext.of(settings, ServerAccount.ofAgent(), new DataDirectoryProcesses(data)))
                .check(draft, Deadline.in(Duration.ofSeconds(5)));
        return draft.report();
    }
}
