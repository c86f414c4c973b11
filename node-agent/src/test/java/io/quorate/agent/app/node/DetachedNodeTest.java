package io.quorate.agent.app.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.config.AgentConfig;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.feature.detach.DetachFile;
import io.quorate.consensus.model.NodeId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DetachedNodeTest {
    @TempDir
    private Path root;

    /** The agent usually finishes the detach before the operator runs the command that waits for it. */
    @Test
    void repeats_the_report_of_a_finished_detach() throws Exception {
        Path file = Files.writeString(
                root.resolve("agent.yaml"),
                "cluster: demo\nnode: a\nstate_directory: " + root + "/state\nraft_directory: " + root
                        + "/raft\nsecrets_directory: " + root + "/secrets\n"
                        + "peers:\n  - {name: a, raft: \"127.0.0.1:7400\", api: \"127.0.0.1:7401\", postgres: \"127.0.0.1:5432\"}\n"
                        + "postgres:\n  data: /srv/main\n  binaries: /opt/pg/bin\n");
        AgentConfig config = ConfigFile.read(file, Map.of()).config();
        Files.createDirectories(config.directories().state());
        new DetachFile(config.directories().state()).write(new DetachFile.Note(new NodeId("a"), "olga", true, true));
        Path report = Files.createDirectories(config.directories().postgres().resolve("detach"));
        Files.writeString(report.resolve("report.txt"), "to start the server, run as root:\n  systemctl start x\n");
        List<String> messages = new ArrayList<>();

        assertThat(new DetachedNode(config, messages::add).finish()).isPresent();

        assertThat(messages).hasSize(3).endsWith("to start the server, run as root:", "  systemctl start x");
        assertThat(messages.get(0)).contains("/srv/main is now an ordinary PostgreSQL data directory");
    }
}
