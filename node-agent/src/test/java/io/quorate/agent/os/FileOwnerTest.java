package io.quorate.agent.os;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Requires(root = true)
class FileOwnerTest {
    private static final int OTHER_USER = 65534;

    @Test
    void a_file_gets_the_owner_of_the_data_directory_and_not_that_of_a_link_to_it(@TempDir Path directory)
            throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        Files.setAttribute(data, "unix:uid", OTHER_USER);
        Path link = Files.createSymbolicLink(directory.resolve("link"), data);
        Path file = Files.createFile(directory.resolve("file"));

        FileOwner.of(link).assignTo(file);

        assertThat(Files.getAttribute(file, "unix:uid")).isEqualTo(OTHER_USER);
    }
}
