package io.quorate.agent.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.format.MajorVersions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StartChecksTest {
    private static final int POSTGRES_UID = 26;

    @TempDir
    Path root;

    private final FakeMachine machine = new FakeMachine();
    private Path data = Path.of("/");

    @BeforeEach
    void healthy() throws IOException {
        data = Files.createDirectory(root.resolve("data"));
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwx------"));
        Files.writeString(data.resolve("PG_VERSION"), "15\n");
        PostgresBinariesTest.install(root.resolve("bin"));
        Path secrets = Files.createDirectories(root.resolve("state/secrets"));
        for (String name : SecretFiles.NAMES) {
            Files.writeString(secrets.resolve(name), "secret");
            Files.setPosixFilePermissions(secrets.resolve(name), PosixFilePermissions.fromString("rw-------"));
        }
    }

    @Test
    void healthy_node_passes_all_checks() throws ConfigException {
        assertThat(failures()).isEmpty();
    }

    @Test
    void an_unsupported_version_prevents_a_new_cluster_but_not_a_start() throws Exception {
        Files.writeString(data.resolve("PG_VERSION"), "12\n");
        assertThat(failures()).isEmpty();
        assertThat(StartChecks.unsupportedVersion(text().load()))
                .contains(
                        "postgres.data: PostgreSQL 12 is not supported: this version of Quorate supports PostgreSQL 13 to "
                                + MajorVersions.NEWEST);

        Files.delete(data.resolve("PG_VERSION"));
        Files.writeString(root.resolve("bin/postgres"), "#!/bin/sh\necho 'postgres (PostgreSQL) 99beta1'");
        assertThat(StartChecks.unsupportedVersion(text().load()).orElseThrow()).contains("99beta1 is not supported");

        Files.writeString(root.resolve("bin/postgres"), "#!/bin/sh\necho 'postgres (PostgreSQL) 19rc1 (Debian)'");
        assertThat(StartChecks.unsupportedVersion(text().load())).isEmpty();
    }

    @Test
    void the_wal_of_a_new_node_must_not_be_in_the_pg_wal_of_another_server() throws Exception {
        Path wal = root.resolve("wal");
        Path below = Files.createDirectories(wal.resolve("below"));
        assertThat(walFailures(wal)).isEmpty();

        Files.createDirectory(wal.resolve("archive_status"));
        for (Path each : List.of(wal, below, Files.createSymbolicLink(root.resolve("link"), below))) {
            assertThat(walFailures(each)).singleElement().asString().contains("pg_wal of another server");
        }

        Files.createSymbolicLink(data.resolve("pg_wal"), wal);
        assertThat(walFailures(wal)).isEmpty();
    }

    @Test
    void the_raft_log_must_not_be_in_a_wal_directory_that_a_rewind_empties() throws IOException {
        Path wal = Files.createDirectory(root.resolve("wal"));
        List<DirectoryRules.Named> directories = List.of(
                new DirectoryRules.Named(Schema.POSTGRES_DATA, data),
                new DirectoryRules.Named(Schema.POSTGRES_WAL_DIRECTORY, wal),
                new DirectoryRules.Named(Schema.RAFT_DIRECTORY, wal.resolve("raft")));
        assertThat(DirectoryRules.overlaps(directories, Paths::withLinksFollowed))
                .isEmpty();

        Files.createSymbolicLink(data.resolve("pg_wal"), wal);
        assertThat(DirectoryRules.overlaps(directories, Paths::withLinksFollowed))
                .extracting(DirectoryRules.Overlap::setting)
                .isEqualTo(List.of(Schema.RAFT_DIRECTORY));
    }

    private List<String> walFailures(Path wal) throws ConfigException {
        String lines = "  wal_directory: " + wal + "\n  binaries: ";
        AgentConfig config = text().replace("  binaries: ", lines).load();
        return InitdbChecks.failures(config.postgres().orElseThrow(), machine);
    }

    @Test
    void root_is_refused() throws ConfigException {
        machine.processUid = 0;
        machine.owner = 0;

        assertThat(failures()).singleElement().asString().startsWith("user: the agent runs as root");
    }

    @Test
    void a_data_directory_of_another_user_is_refused() throws ConfigException {
        machine.owner = 1000;

        assertThat(failures())
                .singleElement()
                .asString()
                .startsWith("postgres.data: directory \"" + data + "\" is owned by ")
                .contains("(uid 1000), but the agent runs with uid 26: they must be the same");
    }

    @Test
    void a_data_directory_that_others_can_read_is_refused() throws ConfigException, IOException {
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxr-xr-x"));

        assertThat(failures())
                .containsExactly("postgres.data: directory \"" + data
                        + "\" has mode rwxr-xr-x, expected 0700 or 0750: run 'chmod 700 " + data + "'");
    }

    @Test
    void a_data_directory_that_a_group_can_read_is_accepted() throws ConfigException, IOException {
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxr-x---"));

        assertThat(failures()).isEmpty();
    }

    @Test
    void missing_binaries_are_answered_with_what_to_install() throws ConfigException, IOException {
        Files.delete(root.resolve("bin/pg_rewind"));

        assertThat(failures())
                .singleElement()
                .asString()
                .startsWith("postgres.binaries: directory \"" + root.resolve("bin")
                        + "\" does not contain pg_rewind: install")
                .contains("apt install postgresql");
        assertThat(new StartChecks(
                                text().replace("  binaries: " + root + "/bin\n", "")
                                        .load(),
                                machine)
                        .run())
                .singleElement()
                .asString()
                .contains("could not find the PostgreSQL programs", "in PATH")
                .contains("apt install postgresql");
    }

    @Test
    void reports_directories_that_cannot_be_created_or_written() throws ConfigException {
        machine.readOnly.add(root.resolve("state"));
        machine.readOnly.add(root);

        assertThat(failures())
                .containsExactly(
                        "state_directory: directory \"" + root.resolve("state")
                                + "\" is not writable by the agent's user: change its owner (chown)",
                        "raft_directory: directory \"" + root.resolve("state/raft") + "\" does not exist, and \""
                                + root.resolve("state")
                                + "\" is not writable by the agent's user: create the directory"
                                + " and make that user its owner (chown)",
                        "lease_directory: directory \"" + root.resolve("state/lease") + "\" does not exist, and \""
                                + root.resolve("state")
                                + "\" is not writable by the agent's user: create the directory"
                                + " and make that user its owner (chown)",
                        "postgres.data: parent directory \"" + root
                                + "\" is not writable by the agent's user: change its owner (chown),"
                                + " because a clone is created next to the data directory and then replaces it");
    }

    @Test
    void a_file_in_place_of_a_directory_is_named() throws ConfigException, IOException {
        Files.createFile(root.resolve("state/raft"));

        assertThat(failures())
                .containsExactly("raft_directory: \"" + root.resolve("state/raft") + "\" is not a directory");
    }

    @Test
    void detects_a_symbolic_link_into_the_data_directory() throws ConfigException, IOException {
        Files.createDirectory(data.resolve("raft"));
        Files.createSymbolicLink(root.resolve("state/raft"), data.resolve("raft"));

        assertThat(failures())
                .singleElement()
                .asString()
                .startsWith("raft_directory: directory \"" + root.resolve("state/raft"));
    }

    @Test
    void missing_secrets_are_answered_with_the_command_that_makes_them() throws ConfigException, IOException {
        Files.delete(root.resolve("state/secrets/replication.password"));

        assertThat(failures())
                .singleElement()
                .asString()
                .contains("replication.password\" does not exist: copy it from another node."
                        + " For a new cluster, create it once with 'quorate-agent secrets --directory "
                        + root.resolve("state/secrets"));
    }

    @Test
    void accepts_a_read_only_secrets_directory() throws ConfigException {
        machine.readOnly.add(root.resolve("state/secrets"));

        assertThat(failures()).isEmpty();
    }

    @Test
    void secrets_that_others_can_read_or_that_are_empty_are_refused() throws ConfigException, IOException {
        Path open = root.resolve("state/secrets/application.password");
        Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rw-r-----"));
        Files.writeString(root.resolve("state/secrets/replication.password"), "\n");

        assertThat(failures())
                .hasSize(2)
                .anyMatch(failure -> failure.contains("expected 0600: run 'chmod 600 " + open + "'"))
                .anyMatch(failure -> failure.contains("replication.password\" is empty"));
    }

    @Test
    void a_busy_port_is_named_with_its_setting() throws ConfigException {
        machine.busy.add(7401);

        assertThat(failures()).containsExactly("listen.api: cannot listen on 127.0.0.1:7401: busy");
    }

    @Test
    void a_busy_http_port_is_a_warning_and_does_not_prevent_the_start() throws ConfigException {
        machine.busy.add(8008);
        AgentConfig config = text().with("listen: {http: \"127.0.0.1:8008\"}").load();

        assertThat(new StartChecks(config, machine).run()).isEmpty();
        assertThat(new StartChecks(config, machine).clientPorts())
                .singleElement()
                .asString()
                .startsWith("listen.http: cannot listen on 127.0.0.1:8008: busy. The agent runs without this port");
    }

    @Test
    void accepts_a_port_that_the_nodes_own_server_uses() throws ConfigException, IOException {
        machine.busy.add(5432);
        assertThat(failures()).containsExactly("postgres.listen: cannot listen on 127.0.0.1:5432: busy");

        Files.writeString(data.resolve("postmaster.pid"), "4711\n" + data + "\n1700000000\n5432\n/tmp\n127.0.0.1\n");
        machine.alive.add(4711L);
        assertThat(failures()).isEmpty();

        machine.alive.clear();
        assertThat(failures()).hasSize(1);
    }

    @Test
    void unreadable_data_directory_does_not_prevent_the_agent_from_starting() throws ConfigException, IOException {
        machine.busy.add(5432);
        // A directory in place of the file simulates a read error.
        Files.createDirectory(data.resolve("postmaster.pid"));

        assertThat(failures()).isEmpty();
    }

    @Test
    void accepts_a_port_that_the_last_server_uses_from_a_renamed_directory() throws Exception {
        machine.busy.add(text().load().postgres().orElseThrow().listen().port());
        assertThat(failures()).hasSize(1);

        machine.isLastServerRunning = true;

        assertThat(failures()).isEmpty();
    }

    @Test
    void real_machine_distinguishes_a_busy_port_from_a_foreign_address() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Address busy = new Address("127.0.0.1", taken.getLocalPort());

            assertThat(new ThisMachine().whyNotListenable(busy))
                    .hasValueSatisfying(reason -> assertThat(reason).startsWith("port " + busy.port() + " is in use"));
            assertThat(new ThisMachine().whyNotListenable(new Address("192.0.2.1", taken.getLocalPort())))
                    .contains("192.0.2.1 is not an address of this machine");
        }
    }

    @Test
    void the_real_machine_knows_its_own_user() throws IOException {
        Path own = Files.createFile(root.resolve("own"));

        assertThat(new ThisMachine().processUid()).isEqualTo(new ThisMachine().ownerOf(own));
        assertThat(new ThisMachine().isAlive(ProcessHandle.current().pid())).isTrue();
    }

    @Test
    void a_lease_directory_that_cannot_be_read_hides_no_other_failure() throws IOException {
        Path file = Files.createFile(root.resolve("no-directory"));

        assertThat(new ThisMachine().isLastServerRunning(file.resolve("lease"))).isFalse();
    }

    private List<String> failures() throws ConfigException {
        return new StartChecks(text().load(), machine).run();
    }

    private ConfigText text() {
        return new ConfigText(root).replace("/srv/quorate", root.toString()).with("  binaries: " + root + "/bin");
    }

    private static final class FakeMachine implements Machine {
        private int processUid = POSTGRES_UID;
        private int owner = POSTGRES_UID;
        private final Set<Path> readOnly = new HashSet<>();
        private final Set<Integer> busy = new HashSet<>();
        private final Set<Long> alive = new HashSet<>();
        private boolean isLastServerRunning;

        @Override
        public int processUid() {
            return processUid;
        }

        @Override
        public int ownerOf(Path path) {
            return owner;
        }

        @Override
        public boolean isWritable(Path directory) {
            return !readOnly.contains(directory);
        }

        @Override
        public Optional<String> whyNotListenable(Address address) {
            return busy.contains(address.port()) ? Optional.of("busy") : Optional.empty();
        }

        @Override
        public boolean isAlive(long pid) {
            return alive.contains(pid);
        }

        @Override
        public boolean isLastServerRunning(Path leaseDirectory) {
            return isLastServerRunning;
        }
    }
}
