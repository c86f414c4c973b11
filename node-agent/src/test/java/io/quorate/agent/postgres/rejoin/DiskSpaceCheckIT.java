package io.quorate.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("rejoin")
class DiskSpaceCheckIT {
    @Test
    @Requires(root = true)
    void a_completely_full_volume_is_a_shortage(@TempDir Path volume) throws IOException, InterruptedException {
        DiskSpaceCheck space = new DiskSpaceCheck();
        space.add(volume.resolve("copy"), 4096);
        run("mount", "-t", "tmpfs", "-o", "size=1m", "none", volume.toString());
        try {
            assertThat(space.shortage()).isEmpty();

            Files.write(volume.resolve("filler"), new byte[1 << 20]);

            assertThat(space.shortage().orElse("")).contains("are needed in " + volume + ", but only 0 ");
        } finally {
            run("umount", volume.toString());
        }
    }

    @Test
    void a_volume_that_does_not_report_its_size_is_no_shortage() throws IOException {
        DiskSpaceCheck space = new DiskSpaceCheck();
        space.add(Path.of("/proc"), 4096);

        assertThat(space.shortage()).isEmpty();
    }

    private static void run(String... command) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    }
}
