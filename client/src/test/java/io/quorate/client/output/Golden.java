package io.quorate.client.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Compares output with the files in src/test/resources/golden. {@code -Dgolden.rewrite=true} regenerates them. */
public final class Golden {
    private static final Path DIRECTORY = Path.of("src", "test", "resources", "golden");

    private Golden() {}

    /** Returns the names of all golden files. */
    static Stream<String> names() throws IOException {
        try (Stream<Path> files = Files.list(DIRECTORY)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList().stream();
        }
    }

    static String read(String file) throws IOException {
        return Files.readString(DIRECTORY.resolve(file));
    }

    public static void check(String file, String text) throws IOException {
        Path path = DIRECTORY.resolve(file);
        if (Boolean.getBoolean("golden.rewrite")) {
            Files.createDirectories(DIRECTORY);
            Files.writeString(path, text);
        }
        assertThat(text)
                .as("%s; regenerate it with -Dgolden.rewrite=true and review the diff", path)
                .isEqualTo(Files.readString(path));
    }
}
