package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that clusterctl creates a per-user class data sharing archive on first use if the distribution has none. Java
 * is a stub.
 */
class OwnRecordTest {
    private static final Path SOURCES =
            Path.of(System.getProperty("basedir", "")).resolve("src/main");
    private static final Duration RECORDED = Duration.ofSeconds(30);
    private static final int UNPRIVILEGED_UID = 65_534;

    /**
     * A stub Java that prints its arguments or writes the requested class list or archive. Writing the class list fails
     * if the file "java.fails" exists.
     */
    private static final String JAVA = """
            #!/bin/sh
            for argument; do
                case $argument in
                    -XX:DumpLoadedClassList=*) [ ! -e "$0.fails" ] || exit 1; echo classes >"${argument#*=}"; exit 0 ;;
                    -Xshare:dump) is_recording=yes ;;
                    -XX:SharedArchiveFile=*) [ -z "$is_recording" ] || echo record >"${argument#*=}" ;;
                esac
            done
            printf '%s\\n' "$@"
            """;

    @TempDir
    Path folder;

    private final Map<String, String> environment = new HashMap<>();
    private Path home = Path.of("");
    private Path cache = Path.of("");

    @BeforeEach
    void lay_out_a_distribution_and_a_home() throws IOException {
        Path root = folder.toRealPath();
        home = root.resolve("a distribution");
        Files.createDirectories(home.resolve("lib/client"));
        for (String directory : List.of("bin", "libexec")) {
            Files.createDirectory(home.resolve(directory));
            try (Stream<Path> files = Files.list(SOURCES.resolve(directory))) {
                for (Path file : files.toList()) {
                    Files.copy(file, home.resolve(directory).resolve(file.getFileName()));
                }
            }
        }
        Path java = Files.createDirectories(root.resolve("java/bin")).resolve("java");
        Files.writeString(java, JAVA);
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.writeString(root.resolve("java/release"), "JAVA_VERSION=\"25.0.3\"\n");
        environment.put("JAVA_HOME", root.resolve("java").toString());
        environment.put("HOME", Files.createDirectory(root.resolve("me")).toString());
        cache = root.resolve("me/.cache/quorate");
    }

    /** Runs {@code clusterctl status} and returns its output after all its background processes have exited. */
    private String status() {
        CommandRun run = CommandRun.of(
                environment, List.of("sh", home.resolve("bin/clusterctl").toString(), "status"));
        awaitExit();
        assertThat(run.exitCode()).as(run.output()).isZero();
        assertThat(run.output()).startsWith("-XX:TieredStopAtLevel=1\n").endsWith("\nstatus\n");
        return run.output();
    }

    private void awaitExit() {
        await("all processes started from " + home + " have exited")
                .atMost(RECORDED)
                .until(() -> ProcessHandle.allProcesses()
                        .noneMatch(process ->
                                process.info().commandLine().orElse("").contains(home.toString())));
    }

    /** Returns the only file in the cache. */
    private Path record() throws IOException {
        try (Stream<Path> files = Files.list(cache)) {
            List<Path> found = files.toList();
            assertThat(found)
                    .singleElement(InstanceOfAssertFactories.PATH)
                    .isRegularFile()
                    .hasContent("record");
            return found.get(0);
        }
    }

    @Test
    void the_first_use_creates_a_class_archive_for_the_next() throws IOException {
        assertThat(status()).doesNotContain("SharedArchiveFile");
        assertThat(status()).contains("-XX:SharedArchiveFile=" + record());
    }

    @Test
    void only_one_of_several_concurrent_first_uses_creates_the_archive() throws IOException {
        String several = "for i in 1 2 3 4 5; do sh \"$1\" status & done; wait";
        String launcher = home.resolve("bin/clusterctl").toString();
        CommandRun run = CommandRun.of(environment, List.of("sh", "-c", several, "sh", launcher));
        awaitExit();
        assertThat(run.output().lines().filter("status"::equals)).hasSize(5);
        assertThat(run.output()).doesNotContain("SharedArchiveFile", "mkdir");
        assertThat(record()).exists();
    }

    @Test
    void a_failed_attempt_is_retried_a_day_later() throws IOException {
        Path failure = Files.createFile(Path.of(environment.get("JAVA_HOME"), "bin/java.fails"));
        status();
        Files.delete(failure);
        status();
        try (Stream<Path> attempts = Files.list(cache)) {
            Path attempt = attempts.findFirst().orElseThrow();
            assertThat(attempt).isDirectory();
            Files.setLastModifiedTime(attempt, FileTime.from(Instant.now().minus(Duration.ofDays(2))));
        }
        status();
        assertThat(record()).exists();
    }

    @Test
    void works_without_a_usable_cache_directory_and_creates_nothing() throws IOException {
        Path file = Files.createFile(folder.resolve("occupied"));
        Path missing = folder.resolve("missing");
        for (String location : List.of(file.toString(), "/dev/null", "relative", missing + "/below/cache")) {
            environment.put("XDG_CACHE_HOME", location);
            assertThat(status()).as(location).doesNotContain("SharedArchiveFile");
        }
        environment.remove("XDG_CACHE_HOME");
        environment.put("HOME", missing.toString());
        status();
        environment.remove("HOME");
        status();
        assertThat(missing).doesNotExist();
    }

    @Test
    @Requires(root = true)
    void does_not_create_or_use_an_archive_in_the_home_of_another_user() throws IOException {
        status();
        assertThat(status()).contains("SharedArchiveFile");
        Files.setAttribute(cache, "unix:uid", UNPRIVILEGED_UID);
        assertThat(status()).doesNotContain("SharedArchiveFile");
        Path other = Files.createDirectory(folder.toRealPath().resolve("other-user"));
        Files.setAttribute(other, "unix:uid", UNPRIVILEGED_UID);
        environment.put("HOME", other.toString());
        status();
        assertThat(other).isEmptyDirectory();
    }
}
