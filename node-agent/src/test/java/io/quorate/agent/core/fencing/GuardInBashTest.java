package io.quorate.agent.core.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the guard where {@code sh} is bash, as on RHEL. There, a guard whose fork fails stalls for up to 15 s. */
class GuardInBashTest {
    private static final Path BASH = Path.of("/bin/bash");

    /** This is longer than the silence after which a guard would restart the other one. */
    private static final Duration AHEAD = Duration.ofSeconds(3);

    private static final Duration LATE = Duration.ofSeconds(5);

    @TempDir
    private Path directory;

    private GuardFixture scene;
    private Path shell;

    @BeforeEach
    void start_guards_where_every_other_shell_is_missing() throws IOException {
        Needs.require(Files.isExecutable(BASH), "bash");
        scene = new GuardFixture(directory);
        scene.guard.markNoLease();
        Path programs = Files.createDirectory(directory.resolve("programs"));
        shell = Files.createSymbolicLink(programs.resolve("sh"), BASH);
        Path sleep = Files.writeString(programs.resolve("sleep"), "#!" + BASH + "\nexec /bin/sleep 15\n");
        Files.setPosixFilePermissions(sleep, PosixFilePermissions.fromString("rwx------"));
        for (String seat : List.of(GuardFixture.FIRST, GuardFixture.SECOND)) {
            start(programs, seat);
        }
        scene.await("both guards", () -> scene.livingGuards().size() == 2 && scene.guard.ensureRunning());
    }

    private void start(Path programs, String seat) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                "setsid",
                "sh",
                GuardFixture.SCRIPT.toAbsolutePath().toString(),
                scene.server.dataDirectory().toString(),
                scene.lease.toString(),
                seat);
        builder.environment().put("PATH", programs + ":/usr/bin:/bin");
        builder.directory(directory.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.appendTo(
                        scene.lease.resolve("guard.log").toFile()))
                .start();
    }

    @AfterEach
    void clean_up() throws IOException {
        if (scene != null) {
            scene.close();
            Files.delete(shell);
        }
    }

    @Test
    void the_server_is_killed_in_time_and_no_process_is_forked_before() {
        long postmaster = scene.server.startPostmaster();
        Duration deadline = scene.clock.now().plus(AHEAD);
        scene.guard.arm(deadline);
        long killed = scene.kill(GuardFixture.SECOND);

        scene.awaitExit(postmaster);

        assertThat(scene.clock.now()).isBetween(deadline, deadline.plus(LATE));
        scene.awaitReplaced(GuardFixture.SECOND, killed);
        assertThat(scene.guardLog()).containsSubsequence("ending", "restarting it");
    }
}
