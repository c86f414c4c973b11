package io.quorate.agent.postgres.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PassphraseCommandTest {
    private static final Duration NONE = Duration.ZERO;

    @TempDir
    Path directory;

    /** Starts a fake server that waits for a program, as a postmaster does, and then continues. */
    private Process serverThatWaits() throws IOException {
        return new ProcessBuilder(program("postgres", "sleep 60\nexit 3\n")).start();
    }

    private String program(String name, String script) throws IOException {
        Path program = directory.resolve(name);
        Files.createDirectories(program.getParent());
        Files.writeString(program, "#!/bin/sh\n" + script);
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        return program.toString();
    }

    /** Simulates a long recovery, alongside a program that an extension has started. */
    @Test
    void a_server_that_has_begun_its_own_processes_waits_for_no_program_any_more() throws Exception {
        String recovery = program("recovery/postgres", "read until_the_test_ends\n");
        Process server = new ProcessBuilder(program("postgres", "sleep 60 &\n" + recovery + "\nexit 0\n")).start();
        try {
            await().until(() -> server.children().count() == 2);
            PassphraseCommand command = new PassphraseCommand(server.toHandle(), NONE);
            for (int poll = 0; poll < 13; poll++) {
                command.killIfHung();
                assertThat(server.waitFor(100, TimeUnit.MILLISECONDS)).isFalse();
            }
            assertThat(server.children()).hasSize(2).allMatch(ProcessHandle::isAlive);
        } finally {
            server.descendants().forEach(ProcessHandle::destroyForcibly);
            server.destroyForcibly();
        }
    }

    @Test
    void a_program_that_blocks_the_server_for_too_long_is_killed_and_the_server_continues() throws Exception {
        Process server = serverThatWaits();
        try {
            PassphraseCommand command = new PassphraseCommand(server.toHandle(), NONE);
            for (int poll = 0; poll < 100 && server.isAlive(); poll++) {
                command.killIfHung();
                var _ = server.waitFor(100, TimeUnit.MILLISECONDS);
            }
            assertThat(server.isAlive()).isFalse();
            assertThat(server.exitValue()).isEqualTo(3);
        } finally {
            server.descendants().forEach(ProcessHandle::destroyForcibly);
            server.destroyForcibly();
        }
    }

    @Test
    void a_program_that_takes_no_longer_than_it_may_is_left_alone() throws Exception {
        Process server = serverThatWaits();
        try {
            PassphraseCommand command = new PassphraseCommand(server.toHandle(), Duration.ofMinutes(5));
            for (int poll = 0; poll < 13; poll++) {
                command.killIfHung();
                assertThat(server.waitFor(100, TimeUnit.MILLISECONDS)).isFalse();
            }
        } finally {
            server.descendants().forEach(ProcessHandle::destroyForcibly);
            server.destroyForcibly();
        }
    }
}
