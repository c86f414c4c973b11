package io.quorate.agent.postgres.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LibrarySearchPathTest {
    private static final String SHARED = "shared_preload_libraries";

    @TempDir
    private Path root;

    private LibrarySearchPath places = new LibrarySearchPath("", "");

    @BeforeEach
    void install() throws IOException {
        Path own = Files.createDirectories(root.resolve("lib"));
        Path others = Files.createDirectories(root.resolve("others"));
        Files.createFile(own.resolve("pg_cron.so"));
        Files.createFile(others.resolve("audit.so"));
        Files.createFile(Files.createDirectories(own.resolve("plugins")).resolve("trace.so"));
        places = new LibrarySearchPath(own.toString(), "$libdir:" + others);
    }

    @Test
    void libraries_are_found_wherever_postgresql_looks() {
        assertThat(places.missing(SHARED, "")).isEmpty();
        assertThat(places.missing(SHARED, "pg_cron, \"audit\" ,pg_cron.so,$libdir/pg_cron," + root + "/others/audit"))
                .isEmpty();
        assertThat(places.missing("local_preload_libraries", "trace")).isEmpty();
    }

    @Test
    void each_missing_library_is_named() {
        assertThat(places.missing(SHARED, "pg_cron,it,$libdir/audit,trace"))
                .containsExactly("it", "$libdir/audit", "trace");
        assertThat(places.missing("local_preload_libraries", "pg_cron")).containsExactly("pg_cron");
        assertThat(places.missing(SHARED, "\"\""))
                .as("SET shared_preload_libraries = ''")
                .containsExactly("\"\"");
    }
}
