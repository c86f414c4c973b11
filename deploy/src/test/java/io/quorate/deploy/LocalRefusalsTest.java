package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the input that the scripts of {@code deploy/local} reject before they change anything. */
@Tag("slow")
class LocalRefusalsTest {
    private final Path folder;
    private final LocalCluster cluster;

    LocalRefusalsTest(@TempDir Path folder) throws IOException {
        this.folder = folder;
        this.cluster = new LocalCluster(folder);
    }

    @AfterEach
    void stop_the_cluster() {
        cluster.run("down", "--dir", cluster.directory.toString(), "--purge");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--nodes 4       | up: invalid value \"4\" for --nodes: expected 1, 3, 5 or 7",
                "--nodes         | up: invalid value \"\" for --nodes: expected 1, 3, 5 or 7",
                "--port-base=80  | up: invalid value \"80\" for --port-base: expected an integer from 1024 to 65000",
                "--timeout soon  | up: invalid value \"soon\" for --timeout: expected an integer from 1 to 86400",
                "--witness --nodes 1        | up: invalid value \"1\" for --nodes: expected 3, 5 or 7 with --witness",
                "--priority n2              | up: invalid value \"n2\" for --priority: expected NODE=P with P from 0 to 100",
                "--priority n2=101          | up: invalid value \"n2=101\" for --priority: expected NODE=P with P from 0 to 100",
                "--priority=n4=9            | up: invalid value \"n4=9\" for --priority: expected a priority for one of n1 n2 n3",
                "--priority=n3=9 --witness  | up: invalid value \"n3=9\" for --priority: expected a priority for one of n1 n2",
                "--priority=n1=9 --priority=n1=8 | up: invalid value \"n1=8\" for --priority: expected at most one priority for each node",
                "--adopt /no     | up: invalid value \"/no\" for --adopt: expected an existing PostgreSQL data directory",
                "--dir /         | up: invalid value \"/\" for --dir: expected a directory",
                "--dir           | up: invalid value \"\" for --dir: expected the directory of a local cluster",
                "--fast          | up: invalid value \"--fast\" for ARGUMENT: expected --nodes N, --witness"
            })
    void up_names_the_argument_the_value_and_what_is_allowed(String arguments, String answer) {
        CommandRun run = cluster.run("up", arguments.strip().split(" "));
        assertThat(run.exitCode()).as(run.output()).isEqualTo(2);
        assertThat(run.output()).startsWith(answer);
    }

    @ParameterizedTest
    @CsvSource({
        "--patroni --parts=cut, cut",
        "--parts=pgbench, pgbench",
        "--patroni --nodes=5, 5",
        "--patroni --first-rounds=0, 0",
        "--patroni --eager-failover, --eager-failover",
        "--first-rounds=2, --first-rounds"
    })
    void bench_rejects_options_that_do_not_apply_to_the_selected_benchmark(String arguments, String value) {
        CommandRun run = cluster.run("bench", arguments.split(" "));
        assertThat(run.exitCode()).as(run.output()).isEqualTo(2);
        assertThat(run.output()).startsWith("bench: invalid value \"" + value + "\"");
    }

    @Test
    void a_directory_whose_sockets_would_have_too_long_a_path_is_refused() {
        String directory = folder.resolve("d".repeat(70)).toString();
        CommandRun run = cluster.run("up", "--dir", directory);
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.output())
                .contains("invalid value \"" + directory + "\" for --dir", "a path of at most 51 characters");
    }

    @Test
    void a_port_in_use_is_named_with_its_purpose_and_its_user() throws IOException {
        try (ServerSocket taken = new ServerSocket(cluster.portBase + 102, 1, InetAddress.getLoopbackAddress())) {
            CommandRun run = cluster.up(3);
            assertThat(run.exitCode()).isEqualTo(1);
            assertThat(run.output())
                    .contains(
                            "port " + taken.getLocalPort() + " (API of n2) is in use by ",
                            "(pid " + ProcessHandle.current().pid() + ")");
            assertThat(cluster.directory).doesNotExist();
        }
    }

    @Test
    void a_data_directory_whose_server_runs_is_not_adopted() throws IOException {
        Path data = Files.createDirectories(folder.toRealPath().resolve("pgdata"));
        Files.writeString(data.resolve("PG_VERSION"), "15\n");
        Process server = cluster.startPostgresStandIn(data);
        try {
            CommandRun run = cluster.run("up", "--dir", cluster.directory.toString(), "--adopt", data.toString());
            assertThat(run.exitCode()).isEqualTo(1);
            assertThat(run.output()).contains("PostgreSQL is running in it (pid " + server.pid() + ")");
            assertThat(cluster.directory).doesNotExist();
        } finally {
            server.destroyForcibly();
        }
    }

    @Test
    void a_directory_that_is_not_a_cluster_is_neither_used_nor_removed() throws IOException {
        Path file = Files.createFile(Files.createDirectories(cluster.directory).resolve("precious"));
        assertThat(cluster.up(1).exitCode()).isEqualTo(2);
        String directory = cluster.directory.toString();
        for (String script : new String[] {"down", "uri", "logs", "clusterctl", "psql"}) {
            CommandRun run = cluster.run(script, "--dir", directory);
            assertThat(run.exitCode()).as(script).isEqualTo(1);
            assertThat(run.output()).startsWith(script + ": there is no local cluster in " + directory);
        }
        assertThat(cluster.run("down", "--dir", directory, "--purge").exitCode())
                .isEqualTo(1);
        assertThat(file).exists();
    }

    @Test
    void rejects_another_node_count_and_unknown_nodes_and_purge_keeps_foreign_files() throws IOException {
        assertThat(cluster.up(1).exitCode()).isZero();
        CommandRun other = cluster.up(3);
        assertThat(other.exitCode()).isEqualTo(2);
        assertThat(other.output()).startsWith("up: invalid value \"3\" for --nodes: expected 1 or no such option");
        refusesUnknownNodes();
        Path file = Files.createFile(cluster.directory.resolve("precious"));
        assertThat(cluster.run("down", "--purge").output()).contains("still contains: precious");
        assertThat(cluster.directory).isDirectoryContaining(path -> path.equals(file.toAbsolutePath()));
        assertThat(cluster.node("n1")).doesNotExist();
    }

    @Test
    void rejects_postgres_commands_on_a_witness_and_keeps_the_witness_and_priorities() {
        assertThat(cluster.up(3, "--witness", "--priority", "n2=60").exitCode()).isZero();
        String[][] commands = {
            {"crash", "n3", "postgres"},
            {"crash", "n3", "guard"},
            {"logs", "n3", "--postgres"},
            {"psql", "n3", "-c", "SELECT 1"}
        };
        for (String[] command : commands) {
            CommandRun run = cluster.run(command[0], Arrays.copyOfRange(command, 1, command.length));
            assertThat(run)
                    .isEqualTo(new CommandRun(
                            2,
                            command[0] + ": invalid value \"n3\" for NODE: expected one of n1 n2 PRIMARY"
                                    + " (n3 is the witness, which runs neither PostgreSQL nor guards)\n"));
        }
        assertThat(cluster.up(3).exitCode())
                .as("the existing topology is accepted")
                .isZero();
        assertThat(cluster.up(3, "--priority=n2=9").output())
                .startsWith("up: invalid value \"n2=9\" for --priority: expected n2=60 or");
    }

    @Test
    void rejects_adding_a_witness_to_an_existing_cluster() {
        assertThat(cluster.up(3).exitCode()).isZero();
        CommandRun run = cluster.up(3, "--witness");
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.output())
                .startsWith(
                        "up: invalid value \"a witness\" for --witness: expected no such option, because the cluster in ");
    }

    private void refusesUnknownNodes() {
        String[][] commands = {
            {"logs", "n2"},
            {"start", "n2"},
            {"thaw", "n0"},
            {"crash", "n9", "host"},
            {"freeze", "n2", "agent"},
            {"psql", "n2"}
        };
        for (String[] command : commands) {
            String[] arguments = Arrays.copyOfRange(command, 1, command.length);
            CommandRun run = cluster.run(command[0], arguments);
            assertThat(run.exitCode()).as(command[0]).isEqualTo(2);
            assertThat(run.output())
                    .startsWith(command[0] + ": invalid value \"" + command[1] + "\" for NODE: expected one of n1");
        }
        CommandRun part = cluster.run("crash", "n1", "disk");
        assertThat(part)
                .isEqualTo(new CommandRun(
                        2, "crash: invalid value \"disk\" for PART: expected host, agent, guard or postgres\n"));
    }
}
