package io.quorate.agent.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.server.ServerLogConfig;
import io.quorate.agent.os.ProgramRun;
import io.quorate.agent.os.Programs;
import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a rotation needs no free space. The agent's own log shares its volume with the files that every start
 * writes.
 */
@Tag("maintenance")
class ServerLogRotationIT {
    @Test
    @Requires(root = true)
    void a_large_log_on_a_full_volume_is_reduced_to_its_tail(@TempDir Path volume)
            throws IOException, InterruptedException {
        run("mount", "-t", "tmpfs", "-o", "size=20m", "none", volume.toString());
        try {
            ServerFiles files = new ServerFiles(volume, volume);
            Files.createDirectories(files.log().getParent());
            Files.writeString(files.log(), "x".repeat((20 << 20) - 4) + "last");

            new ServerOutput(files, ServerLogConfig.DEFAULT).maintain(new Problems());

            assertThat(files.log()).isEmptyFile();
            assertThat(Files.readString(Path.of(files.log() + ".1"))).endsWith("last");
        } finally {
            run("umount", "-l", volume.toString());
        }
    }

    private static void run(String... command) throws IOException, InterruptedException {
        ProgramRun run = new Programs().run(List.of(command), Map.of(), Duration.ofMinutes(1));
        assertThat(run.isSuccess()).as(run.summary()).isTrue();
    }
}
