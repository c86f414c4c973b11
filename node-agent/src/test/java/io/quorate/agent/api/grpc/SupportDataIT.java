package io.quorate.agent.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.config.ConfigException;
import io.quorate.agent.config.ConfigFile;
import io.quorate.agent.config.ConfigSource;
import io.quorate.agent.core.decision.operator.TestCluster;
import io.quorate.agent.core.server.ServerConfig;
import io.quorate.agent.feature.support.SupportFiles;
import io.quorate.agent.postgres.local.TestServer;
import io.quorate.agent.postgres.local.TestServers;
import io.quorate.proto.v1.SupportData;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Redacts the files and an error message of a real server. SupportBundleIT in the deploy module covers a cluster. */
@Tag("security")
class SupportDataIT {
    @Test
    void files_problems_and_events_lose_their_secrets_and_keep_the_rest() throws Exception {
        try (TestServers servers = TestServers.create(1)) {
            TestServer node = servers.node(0);
            servers.makePrimary(node);
            node.execute("ALTER SYSTEM SET archive_command = 'upload zq7system'");
            Files.writeString(
                    node.settings().userConfig(),
                    "geqo_effort = 7 # zq7comment\napp.pin = 90817263\nzq7stray\n",
                    StandardOpenOption.APPEND);
            Files.writeString(node.settings().userHba(), "host all all ::1/128 radius radiussecrets=zq7\n");
            String error = node.runManually("postgres", "-c", "work_mem=zq7", "-C", "work_mem")
                            .output() + " 90817263 " + TestServers.REPLICATION_PASSWORD;
            SupportData.Builder data = SupportData.newBuilder();
            data.getStatusBuilder().addProblemsBuilder().setWhat(error);
            data.getEventsBuilder().addDecisionsBuilder().getDecisionBuilder().addFacts(error);

            SupportFiles files = SupportFiles.collect(
                    configOf(node, servers.root()), TestCluster.healthy().state());
            SupportService.redact(data, files.words());

            assertThat(data.build().toString() + files.files())
                    .doesNotContain("zq7", "90817263", "s3cret", "errors.txt")
                    .contains(
                            "invalid value for parameter",
                            "geqo_effort = '7'",
                            "archive_command = <removed>",
                            "::1/128 radius");
        }
    }

    private static ConfigSource configOf(TestServer node, Path root) throws IOException, ConfigException {
        ServerConfig server = node.settings();
        Files.createSymbolicLink(root.resolve("postgres"), server.state());
        Path file = Files.writeString(
                root.resolve("agent.yaml"), """
                cluster: test # zq7yaml
                node: node-a
                state_directory: %s
                peers: [{name: node-a, raft: "127.0.0.1:7400", api: "127.0.0.1:7401", postgres: "127.0.0.1:5432"}]
                postgres: {data: %s, hba: %s, binaries: %s}
                """.formatted(root, server.data(), server.userHba(), server.binaries()));
        Map<String, String> environment = Map.of("QUORATE_HOOKS_ON_ROLE_CHANGE", "/bin/true zq7hook");
        return new ConfigSource(file, environment, ConfigFile.read(file, environment));
    }
}
