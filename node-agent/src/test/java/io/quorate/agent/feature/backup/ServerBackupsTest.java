package io.quorate.agent.feature.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.postgres.config.ServerContexts;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerBackupsTest {
    @Test
    void the_schedule_can_be_checked_without_a_data_directory(@TempDir Path root) throws Exception {
        ServerBackups backups = new ServerBackups(ServerContexts.below(root));

        assertThat(backups.scheduleFingerprint()).isNotEmpty();
    }
}
