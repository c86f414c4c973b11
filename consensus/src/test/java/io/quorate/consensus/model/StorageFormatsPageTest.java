package io.quorate.consensus.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StorageFormatsPageTest {
    @Test
    void the_manual_lists_every_format_and_names_the_newest() throws IOException {
        String page = Files.readString(Path.of("../deploy/docs/reference/storage-formats.md"));

        assertThat(Pattern.compile("(?m)^\\| (\\d+) \\|")
                        .matcher(page)
                        .results()
                        .map(row -> Integer.valueOf(row.group(1))))
                .containsExactlyElementsOf(IntStream.rangeClosed(1, ClusterState.FORMAT_VERSION)
                        .boxed()
                        .toList());
        assertThat(page).contains("later builds | " + ClusterState.FORMAT_VERSION + " |");
    }
}
