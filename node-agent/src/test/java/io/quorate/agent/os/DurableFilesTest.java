package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableFilesTest {
    @TempDir
    Path root;

    @Test
    void a_partial_file_left_by_a_killed_agent_is_replaced() throws IOException {
        DurableFiles writer = DurableFiles.ofAgent();
        Path file = root.resolve("state/initialised");
        writer.makeDirectory(root.resolve("state"));
        Files.writeString(root.resolve("state/initialised.next"), "half of a longer te");

        writer.write(file, "whole\n");

        assertThat(file).hasContent("whole\n");
        assertThat(root.resolve("state/initialised.next")).doesNotExist();
    }

    @Test
    void only_postgresql_files_are_private_to_their_owner() throws IOException {
        Path made = Files.createFile(root.resolve("made-without-us"));

        DurableFiles.ofAgent().write(root.resolve("agents"), "world-readable");
        DurableFiles.ownedBy(FileOwner.of(root)).write(root.resolve("servers"), "a password");

        assertThat(Files.getPosixFilePermissions(root.resolve("agents")))
                .isEqualTo(Files.getPosixFilePermissions(made));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(root.resolve("servers"))))
                .isEqualTo("rw-------");
    }
}
