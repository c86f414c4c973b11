package io.quorate.deploy.tidy;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs ShellCheck on every shell file in the checkout, except the listed files that predate the linter. */
class ShellCheckTest {
    private static final String EXEMPT_LIST = "shellcheck-exempt.txt";
    private static final long TIMEOUT_SECONDS = 120;
    private static final Pattern SHELL_HEADER = Pattern.compile("#!.*\\b(?:ba|da|k)?sh\\b|# shellcheck ");

    private final Path root = requireNonNull(
            Path.of(System.getProperty("basedir", "")).toAbsolutePath().getParent());

    @Test
    void shell_files_have_no_findings(@TempDir Path directory) throws IOException, InterruptedException {
        List<String> files = Checkout.of(root).files().stream()
                .filter(ShellCheckTest::isShellFile)
                .map(SourceFile::path)
                .toList();
        List<String> exempt = TidyTest.entries(EXEMPT_LIST);
        assertThat(files)
                .as("%s must list only existing shell files", EXEMPT_LIST)
                .containsAll(exempt);

        List<String> command = new ArrayList<>(List.of("shellcheck", "--format=gcc", "--"));
        files.stream().filter(file -> !exempt.contains(file)).forEach(command::add);
        Path output = directory.resolve("output");
        int exitCode = run(command, output);

        assertThat(exitCode)
                .withFailMessage("ShellCheck exited with code %d:%n%s", exitCode, Files.readString(output))
                .isZero();
    }

    private static boolean isShellFile(SourceFile file) {
        return file.name().endsWith(".sh")
                || file.name().endsWith(".bash")
                || file.folder().equals("deploy/src/main/completion")
                || SHELL_HEADER.matcher(file.text()).lookingAt();
    }

    private int run(List<String> command, Path output) throws InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(root.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        // Personal options must not change the result.
        builder.environment().remove("SHELLCHECK_OPTS");
        Process process = start(builder);
        try {
            assertThat(process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS))
                    .as("ShellCheck finishes within %d s", TIMEOUT_SECONDS)
                    .isTrue();
            return process.exitValue();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Fails the test if ShellCheck is not installed, as the tests that need other programs do. */
    private static Process start(ProcessBuilder builder) {
        try {
            return builder.start();
        } catch (IOException e) {
            throw new AssertionError(
                    "could not run shellcheck: install the package shellcheck"
                            + " (Debian, Ubuntu: apt install shellcheck), or run deploy/local/verify as root",
                    e);
        }
    }
}
