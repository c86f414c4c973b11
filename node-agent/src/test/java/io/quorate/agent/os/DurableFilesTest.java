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
    void what_an_agent_that_was_killed_left_half_written_is_replaced() throws IOException {
        DurableFiles writer = DurableFiles.ofAgent();
        Path file = root.resolve("state/initialised");
        writer.makeDirectory(root.resolve("state"));
        Files.writeString(root.resolve("state/initialised.next"), "half of a longer te");

        writer.write(file, "whole\n");

        assertThat(file).hasContent("whole\n");
        assertThat(root.resolve("state/initialised.next")).doesNotExist();
    }

    @Test
    void only_files_of_postgresql_are_kept_from_other_users() throws IOException {
        Path made = Files.createFile(root.resolve("made-without-us"));

        DurableFiles.ofAgent().write(root.resolve("agents"), "for everybody");
        DurableFiles.ownedBy(FileOwner.of(root)).write(root.resolve("servers"), "a password");

        assertThat(Files.getPosixFilePermissions(root.resolve("agents")))
                .isEqualTo(Files.getPosixFilePermissions(made));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(root.resolve("servers"))))
                .isEqualTo("rw-------");
    }
}
