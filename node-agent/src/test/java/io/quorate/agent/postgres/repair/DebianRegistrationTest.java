package io.quorate.agent.postgres.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DebianRegistrationTest {
    @TempDir
    Path folder;

    private Path data() {
        return folder.resolve("data");
    }

    private DebianRegistration registration() {
        return new DebianRegistration(data(), folder.resolve("postgresql"));
    }

    private RepairResult unregister() throws IOException {
        return registration().unregister(folder.resolve("user.conf"));
    }

    private Path server(String name, Path directory, int port) throws IOException {
        Files.writeString(Files.createDirectories(directory).resolve("PG_VERSION"), "17\n");
        return Files.writeString(
                Files.createDirectories(folder.resolve("postgresql/17/" + name)).resolve("postgresql.conf"),
                "data_directory = '" + directory + "/'\nport = " + port + "\n");
    }

    @Test
    void the_server_is_unregistered_once_and_registered_again_with_the_same_file() throws IOException {
        Path config = server("main", data(), 5432);
        String before = Files.readString(config);

        assertThat(unregister().done()).hasSize(1);
        assertThat(config).doesNotExist();
        assertThat(unregister().done()).isEmpty();

        assertThat(registration().register()).hasSize(1);
        assertThat(config).hasContent(before);
    }

    @Test
    void a_server_that_psql_would_no_longer_find_is_reported_until_the_mapping_exists() throws IOException {
        Path config = server("main", data(), 5433);
        String problem = unregister().problems().get(0);
        assertThat(config).exists();

        Files.writeString(
                Files.createDirectory(folder.resolve("postgresql-common")).resolve("user_clusters"),
                problem.split("\"", -1)[1]);

        assertThat(unregister().problems()).isEmpty();
        assertThat(config).doesNotExist();
    }

    @Test
    void after_a_major_upgrade_the_old_server_stays_unregistered_and_other_servers_are_left_alone() throws IOException {
        Path config = server("main", data(), 5432);
        Path other = server("reports", folder.resolve("reports"), 5433);
        assertThat(unregister().problems()).hasSize(1);

        Files.writeString(data().resolve("PG_VERSION"), "18\n");

        assertThat(unregister().done()).hasSize(1);
        assertThat(registration().register()).isEmpty();
        assertThat(config).doesNotExist();
        assertThat(other).exists();
    }

    @Test
    void a_file_that_the_node_includes_is_kept() throws IOException {
        Path config = server("main", data(), 5432);
        Files.writeString(folder.resolve("user.conf"), "include '" + config + "'\n");

        assertThat(unregister().problems()).singleElement().asString().contains("postgres.config");
        assertThat(config).exists();
    }
}
