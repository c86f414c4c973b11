package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that one of the two Maven processes of {@code verify} always checks the code style, and that its result
 * affects the outcome. Maven and git are stubs.
 */
class VerifyStyleTest {
    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();

    private static final String MAVEN = """
            #!/bin/sh
            echo "${QUORATE_LOCAL_STYLE:-both}: $*" >>ran
            [ "$QUORATE_LOCAL_STYLE" != here ] || exit "$VERDICT"
            """;

    private static final String CHECK = """
            set -euo pipefail
            for part in local/lib local/engine src/main/libexec/restarts local/style local/parts; do . "$1/$part.sh"; done
            cd "$2"
            git() { [[ $3 == status ]] || cat commit; }
            timed_maven() { mvn "$@"; }
            echo c0ffee >commit
            tools='JDK 17' project_root=$PWD passed_parts=$PWD/passed arguments=("$3")
            mkdir -p client/target/classes
            trap end_style EXIT
            begin_style "${arguments[@]}"
            [[ ! -e next-commit ]] || mv next-commit commit
            check || check
            """;

    @TempDir
    Path folder;

    @Test
    void one_maven_checks_the_style_while_the_other_one_tests() throws IOException {
        CommandRun run = check("-o", 0);

        assertThat(run.exitCode()).as(run.output()).isZero();
        assertThat(ran())
                .hasSize(2)
                .contains("elsewhere: -B -ntp -o verify")
                .anyMatch(line -> line.startsWith("here: ") && line.endsWith(" -o test-compile spotless:check"));
        assertThat(folder.resolve("passed")).exists();
        assertThat(folder.resolve("client/target/classes")).exists();
    }

    @Test
    void a_change_whose_tests_pass_fails_by_its_style() throws IOException {
        CommandRun run = check("-o", 1);

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.output()).contains("the style check failed");
        assertThat(folder.resolve("passed")).as("the record of any passed part").doesNotExist();
        assertThat(folder.resolve("client/target/classes")).doesNotExist();
    }

    @Test
    void a_commit_made_after_the_style_check_began_is_not_recorded_as_passed() throws IOException {
        Files.writeString(folder.resolve("next-commit"), "decaf");

        assertThat(check("-o", 0).exitCode()).isZero();
        assertThat(folder.resolve("passed")).doesNotExist();
    }

    @Test
    void with_a_goal_one_maven_does_both_whatever_the_caller_has_set() throws IOException {
        assertThat(check("clean", 1).exitCode()).isZero();
        assertThat(ran()).containsExactly("both: -B -ntp clean verify");
    }

    private CommandRun check(String argument, int verdict) throws IOException {
        Path mvn = Files.writeString(folder.resolve("mvn"), MAVEN);
        Files.setPosixFilePermissions(mvn, PosixFilePermissions.fromString("rwxr-xr-x"));
        return CommandRun.of(
                Map.of(
                        "PATH",
                        folder + ":/usr/bin:/bin",
                        "VERDICT",
                        String.valueOf(verdict),
                        "QUORATE_LOCAL_STYLE",
                        "elsewhere"),
                List.of("bash", "-c", CHECK, "verify", MODULE.toString(), folder.toString(), argument));
    }

    private List<String> ran() throws IOException {
        return Files.readAllLines(folder.resolve("ran"));
    }
}
