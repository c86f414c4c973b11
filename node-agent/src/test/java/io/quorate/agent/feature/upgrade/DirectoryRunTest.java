package io.quorate.agent.feature.upgrade;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.config.ServerContexts;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DirectoryRunTest {
    @TempDir
    private Path root;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "data.cloning",
                "data.restoring",
                "data.restoring/inside",
                "data.proving",
                "data.proving.tablespaces",
                "data.reading-wal",
                "data.standby-image",
                "data.upgrading",
                "data.before-upgrade",
                "data.quorate-incoming",
                "data.quorate-outgoing",
                "data.quorate-rebuilding",
                "data.quorate-deleting-20260101T000000.000Z"
            })
    void a_directory_that_the_agent_deletes_or_renames_is_refused_under_any_name(String name) throws Exception {
        ServerContext context = ServerContexts.below(root);
        Path link = Files.createSymbolicLink(root.resolve("link"), Files.createDirectories(root.resolve(name)));

        assertThatThrownBy(() -> DirectoryRun.requireNoWorkingDirectory(context, link))
                .hasMessageContaining("working directory");
    }

    @Test
    void retained_data_and_the_directories_of_the_operator_are_accepted() throws Exception {
        for (String name : new String[] {"data", "data.old", "data.moved-20260101T000000.000Z", "restored"}) {
            DirectoryRun.requireNoWorkingDirectory(
                    ServerContexts.below(root), Files.createDirectory(root.resolve(name)));
        }
    }
}
