package io.quorate.client.pool;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class ResumeGuardTest {
    /** The bits of SIGHUP, SIGINT and SIGTERM in the kernel's signal mask. */
    private static final long TERMINATION_SIGNALS = 1 | 1 << 1 | 1 << 14;

    @RepeatedTest(20)
    void a_started_guard_ignores_the_signals_that_stop_a_service(@TempDir Path folder) throws IOException {
        ResumeGuard guard = ResumeGuard.start(folder.resolve("socket"), "RESUME", Duration.ofMinutes(1));
        try {
            String status = Files.readString(Path.of("/proc/" + guard.pid() + "/status"));
            String ignored = status.replaceFirst("(?s).*\nSigIgn:\\s*(\\p{XDigit}+)\n.*", "$1");
            assertThat(Long.parseUnsignedLong(ignored, 16) & TERMINATION_SIGNALS)
                    .isEqualTo(TERMINATION_SIGNALS);
        } finally {
            guard.dismiss();
        }
    }

    @Test
    @Timeout(20)
    void the_guard_finds_java_again_if_an_update_has_moved_it(@TempDir Path home) throws Exception {
        Path result = home.resolve("result");
        Path java = Files.writeString(home.resolve("java"), "#!/bin/sh\necho \"$@\" >" + result + "\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
        Files.writeString(Files.createDirectory(home.resolve("libexec")).resolve("find-java.sh"), "java=" + java);
        String jars = Files.createDirectories(home.resolve("lib/client")) + "/*";
        ResumeGuard guard =
                ResumeGuard.start(home.resolve("socket"), "RESUME", Duration.ofMinutes(1), home + "/removed", jars);
        ProcessHandle shell = ProcessHandle.of(guard.pid()).orElseThrow();
        guard.trigger();
        shell.onExit().get();
        assertThat(result).content().contains(jars, "socket RESUME");
    }
}
