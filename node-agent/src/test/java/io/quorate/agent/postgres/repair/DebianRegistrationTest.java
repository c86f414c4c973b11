package io.quorate.agent.postgres.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

    @ParameterizedTest
    @ValueSource(
            strings = {
                "postgresql-common/user_clusters",
                "systemd/system/postgresql@17-main.service.wants/pg_dump@17-main.timer"
            })
    void a_server_that_a_mapping_or_a_backup_timer_names_is_reported(String dependent) throws IOException {
        Path config = server("main", data(), 5432);
        Files.createDirectories(folder.resolve(dependent).resolveSibling(""));
        Files.writeString(folder.resolve(dependent), "* * 17 main *\n");

        assertThat(unregister().problems()).singleElement().asString().contains(dependent);
        assertThat(config).exists();
    }

    @Test
    void a_former_standby_with_the_same_tablespace_is_reported_and_kept() throws IOException {
        Files.delete(server("gone", data(), 5432));
        Path config = server("main", folder.resolve("old"), 5432);
        assertThat(unregister().problems()).isEmpty();
        for (Path directory : List.of(data(), folder.resolve("old"))) {
            Files.createSymbolicLink(
                    Files.createDirectory(directory.resolve("pg_tblspc")).resolve("16384"), folder);
        }

        assertThat(unregister().problems()).singleElement().asString().contains("same tablespaces");
        assertThat(config).exists();
    }
}
