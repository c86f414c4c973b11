package io.quorate.agent.app.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.app.cli.DataDirectoryOperations.Report;
import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.os.BootId;
import io.quorate.agent.os.DataDirectoryProcesses;
import io.quorate.agent.os.LastServer;
import io.quorate.agent.os.StandInServer;
import io.quorate.agent.service.AgentLockTest;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the checks that the data directory commands make before they call the PostgreSQL adapter. */
class LocalDataDirectoriesTest {
    private static final String GROUP = "0a1b2c3d-0000-4000-8000-000000000000";

    @TempDir
    private Path directory;

    private final LocalDataDirectories work = new LocalDataDirectories();
    private AgentConfig config;

    @BeforeEach
    void write_the_agent_configuration_file() throws Exception {
        Path file = Files.writeString(directory.resolve("agent.yaml"), """
                cluster: demo
                node: node-a
                state_directory: %1$s/state
                raft_directory: %1$s/raft
                peers: [{name: node-a, raft: "127.0.0.1:1", api: "127.0.0.1:2", postgres: "127.0.0.1:3"}]
                postgres: {data: %1$s/data, binaries: /srv/bin}
                """.formatted(directory));
        config = ConfigFile.read(file, Map.of()).config();
    }

    @Test
    void a_witness_does_not_replace_the_standby_on_its_host() throws Exception {
        Path file = directory.resolve("agent.yaml");
        Files.writeString(file, Files.readString(file).replace("}]", """
                }, {name: b, raft: "127.0.0.2:1", api: "127.0.0.2:2", postgres: "127.0.0.2:3"},\
                 {name: w, raft: "127.0.0.3:1", api: "127.0.0.3:2"}]"""));

        assertThat(LocalDataDirectories.slotChoices(
                                ConfigFile.read(file, Map.of()).config())
                        .otherNodes())
                .isEqualTo(Map.of("b", "127.0.0.2"));
    }

    /** This also applies while the agent is still waiting for the other nodes and has no Raft log. */
    @Test
    void refuses_to_detach_or_reattach_data_while_an_agent_runs() throws Exception {
        Process agent = AgentLockTest.start(directory.resolve("state"));
        try {
            assertThat(agent.inputReader().readLine()).isEqualTo("true");
            assertRefused();
        } finally {
            agent.destroyForcibly();
        }
    }

    /** Locks the Raft log as Ratis does. */
    @Test
    void refuses_while_an_agent_of_the_first_version_runs() throws Exception {
        Path lock = Files.createDirectories(directory.resolve("raft").resolve(GROUP))
                .resolve("in_use.lock");
        try (FileChannel channel = FileChannel.open(lock, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
                FileLock held = channel.lock()) {
            assertThat(held.isValid()).isTrue();
            assertRefused();
        }
    }

    /** The guards still watch that server. */
    @Test
    void refuses_while_the_server_runs_in_a_renamed_directory() throws Exception {
        Path lease = Files.createDirectories(config.directories().lease());
        try (StandInServer server = new StandInServer(directory)) {
            server.startPostmaster();
            assertThat(new DataDirectoryProcesses(
                                    server.dataDirectory(), LastServer.in(lease, BootId.read()), () -> false)
                            .postmaster())
                    .isPresent();
            Files.move(server.dataDirectory(), directory.resolve("aside"));

            assertThat(work.detach(config).lines()).singleElement().asString().contains("a server is running in");
        }
    }

    private void assertRefused() {
        for (Report report : new Report[] {work.detach(config), work.undoDetach(config)}) {
            assertThat(report.isDone()).isFalse();
            assertThat(report.lines()).singleElement().asString().contains("an agent is running for node node-a");
        }
    }
}
