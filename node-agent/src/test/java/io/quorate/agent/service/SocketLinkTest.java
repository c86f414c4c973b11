package io.quorate.agent.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the link to PostgreSQL's socket, with regular files in place of the sockets. */
class SocketLinkTest {
    private static final String NAME = ".s.PGSQL.5432";

    @TempDir
    Path own;

    private Path usual = Path.of("");
    private Path socket = Path.of("");

    @BeforeEach
    void start_the_server() throws IOException {
        usual = Files.createDirectory(own.resolve("usual"));
        socket = Files.writeString(own.resolve(NAME), "the cluster's");
    }

    private void reconcile(Path directory) {
        try (SocketLink link = new SocketLink(socket, directory)) {
            link.task.runOnce();
        }
    }

    @Test
    void another_servers_socket_stays_and_its_name_is_taken_when_it_has_gone() throws IOException {
        Path others = Files.writeString(usual.resolve(NAME), "another's");
        reconcile(usual);
        assertThat(others).hasContent("another's");

        Files.delete(others);
        reconcile(usual);
        assertThat(usual.resolve(NAME)).isSymbolicLink().hasContent("the cluster's");
    }

    @Test
    void no_link_is_created_before_the_clusters_server_runs() throws IOException {
        Files.delete(socket);
        reconcile(usual);
        assertThat(usual).isEmptyDirectory();
    }

    @Test
    void no_link_is_created_while_a_server_is_creating_its_socket() throws IOException {
        Files.writeString(usual.resolve(NAME + ".lock"), "1\n");
        reconcile(usual);
        assertThat(usual.resolve(NAME)).doesNotExist();
    }

    @Test
    void a_dangling_link_is_replaced() throws IOException {
        Files.createSymbolicLink(usual.resolve(NAME), own.resolve("former"));
        reconcile(usual);
        assertThat(usual.resolve(NAME)).hasContent("the cluster's");
    }

    @Test
    void a_directory_that_is_missing_or_not_named_does_no_harm() {
        reconcile(usual.resolve("missing"));
        assertThat(usual).isEmptyDirectory();
        assertThat(SocketLink.start(socket, Map.of())).isEmpty();
    }
}
