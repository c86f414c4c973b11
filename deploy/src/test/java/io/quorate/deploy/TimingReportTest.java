package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the output, the log and the timing report of {@code verify}. Maven is replaced by a stub that writes reports in the
 * same format.
 */
@Tag("slow")
class TimingReportTest {
    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();

    /** The header that Maven prints when it starts a module. */
    private static final String HEADER = "[INFO] -----------------------< io.quorate:%s >------------------------";

    private static final String LOG = "target/verify/quick-tests.log";

    @TempDir
    Path folder;

    @BeforeEach
    void an_earlier_run_has_left_a_report() throws IOException {
        Path report = report("client", "surefire", "OldTest", "9999");
        Files.setLastModifiedTime(report, FileTime.fromMillis(1_000));
    }

    @Test
    void steps_and_classes_are_listed_with_the_slowest_first_and_without_those_of_an_earlier_run() throws IOException {
        report("node-agent", "surefire", "RulesTest", "2.25");
        report("node-agent", "failsafe", "GuardIT", "1,234.5");
        Files.writeString(report("deploy", "failsafe", "KillIT", "7"), "<testsuite name=");
        Path notes =
                Files.writeString(folder.resolve("notes"), "2000 engine and image\n3500 node-agent\n4000 deploy\n");

        assertThat(TimingReport.of(folder, notes, folder.resolve("tests"), 10_000))
                .startsWith("""

                Build times:

                 SECONDS  STEP OR MODULE
                     1.5  engine and image
                     0.5  node-agent
                     6.0  deploy
                     8.0  all

                2 slowest of 2 test classes:

                 SECONDS  MODULE       CLASS                            KIND         TESTS
                  1234.5  node-agent   GuardIT                          integration      3
                     2.3  node-agent   RulesTest                        unit             3
                not counted: deploy/target/failsafe-reports/TEST-io.quorate.KillIT.xml (""");
    }

    @Test
    void each_test_is_listed_with_its_outcome() throws IOException {
        Files.writeString(report("deploy", "failsafe", "KillIT", "7"), """
                <testsuite name="io.quorate.KillIT" time="7" tests="4">
                  <testcase name="one(Incident)[1]" time="1"><system-out>error</system-out></testcase>
                  <testcase name="two" time="2"><failure message="&#10;a lost row&#10;more"/></testcase>
                  <testcase name="three" time="4"><error>a stack trace</error></testcase>
                  <testcase name="four" time="0"><skipped message="no feature"/></testcase>
                </testsuite>
                """);
        Path tests = folder.resolve("tests");

        TimingReport.of(folder, Files.writeString(folder.resolve("notes"), "2000 Maven\n"), tests, 3_000);

        assertThat(Files.readAllLines(tests))
                .containsExactly(
                        "passed\t1\tKillIT.one\t",
                        "failed\t2\tKillIT.two\ta lost row",
                        "failed\t4\tKillIT.three\ta stack trace",
                        "skipped\t0\tKillIT.four\tno feature");
    }

    @Test
    void lists_at_most_thirty_classes() throws IOException {
        for (int i = 1; i <= 31; i++) {
            report("deploy", "failsafe", "Number" + i + "IT", String.valueOf(i));
        }
        String text = TimingReport.of(
                folder, Files.writeString(folder.resolve("notes"), "2000 Maven\n"), folder.resolve("tests"), 3_000);
        assertThat(text).contains("30 slowest of 31 test classes:", " Number31IT ", " Number2IT ");
        assertThat(text).doesNotContain(" Number1IT ");
    }

    @Test
    void a_failed_build_is_followed_by_its_times_and_keeps_its_exit_code() throws IOException {
        CommandRun run = verify(HEADER.formatted("proto") + "\nThe last line", "exit 3");
        assertThat(run.exitCode()).as(run.output()).isEqualTo(3);
        assertThat(log())
                .contains(HEADER.formatted("proto") + "\nThe last line\n")
                .containsPattern("(?s) Maven\n +[0-9.]+  proto\n +[0-9.]+  all\n.* 5\\.0  deploy +NewIT ")
                .doesNotContain("OldTest");
    }

    @Test
    void a_build_that_is_interrupted_as_from_a_terminal_is_followed_by_its_times() throws IOException {
        CommandRun run = verify(
                HEADER.formatted("consensus"),
                "trap 'echo The last line; exit 143' TERM\nkill -TERM 0\nwhile :; do sleep 0.1; done");
        assertThat(run.exitCode()).as(run.output()).isEqualTo(143);
        assertThat(log()).containsPattern("(?s)\nThe last line\n.* +[0-9.]+  consensus\n.* 5\\.0  deploy +NewIT ");
    }

    @Test
    void a_failed_report_is_mentioned_and_does_not_change_the_exit_code() throws IOException {
        CommandRun run = verify("done", "rm -r \"$TMPDIR\"/*");
        assertThat(run.exitCode()).as(run.output()).isZero();
        assertThat(run.output()).contains("verify: could not produce the timing report: see the messages above\n");
    }

    @Test
    void the_output_has_only_modules_and_results_and_ends_with_the_failures_and_the_log() throws IOException {
        String passed = "[INFO] Tests run: 7, Failures: 0, Errors: 0, Skipped: 0";
        String oneClass = passed + ", Time elapsed: 1 s -- in RulesTest";
        String failure = "[ERROR]   NewIT.one:12 expected 1";

        CommandRun run =
                verify(String.join("\n", HEADER.formatted("proto"), oneClass, passed, failure, "noise"), "exit 1");

        assertThat(run.output().lines())
                .startsWith("verify: running quick tests", HEADER.formatted("proto"), passed, failure)
                .hasSize(5)
                .last()
                .asString()
                .startsWith("verify: quick tests: FAILED")
                .endsWith(folder.resolve(LOG).toString());
        assertThat(log()).contains(oneClass, "noise");
    }

    @Test
    void a_failed_test_does_not_stop_the_build_but_fails_it() throws IOException {
        Path report = report("proto", "surefire", "RulesTest", "1.0");

        CommandRun run = verify("done", "echo \"$@\"; echo '    <failure type=\"Error\"/>' >>" + report);

        assertThat(run.exitCode()).as(run.output()).isOne();
        assertThat(log()).contains("-Dmaven.test.failure.ignore verify");
    }

    @Test
    void a_silent_build_reports_progress_and_keeps_an_unfinished_line() throws IOException {
        CommandRun run = verify("progress_seconds=1", "done", "printf 'one '; sleep 4; echo line");

        assertThat(run.output()).contains("verify: still running (");
        assertThat(log()).contains("\none line\n");
    }

    private String log() throws IOException {
        return Files.readString(folder.resolve(LOG));
    }

    /**
     * Runs the Maven stub as the script does, in its own process group. The stub writes one report, prints
     * {@code says}, and then runs the commands in {@code end}.
     */
    private CommandRun verify(String says, String end) throws IOException {
        return verify("", says, end);
    }

    private CommandRun verify(String settings, String says, String end) throws IOException {
        Path report = report("deploy", "failsafe", "NewIT", "5.0");
        Path mvn = Files.writeString(
                folder.resolve("mvn"),
                "#!/bin/bash\ntouch " + report + "\nprintf '%s\\n' '" + says + "'\n" + end + "\n");
        Files.setPosixFilePermissions(mvn, PosixFilePermissions.fromString("rwxr-xr-x"));
        Path temporary = Files.createDirectory(folder.resolve("tmp"));
        return CommandRun.of(
                Map.of(
                        "PATH", folder + ":/usr/bin:/bin",
                        "TMPDIR", temporary.toString(),
                        "JAVA_HOME", System.getProperty("java.home")),
                List.of(
                        "setsid",
                        "--wait",
                        "bash",
                        "-c",
                        """
                        set -euo pipefail
                        for part in local/lib local/engine src/main/libexec/restarts local/timing; do . "$1/$part.sh"; done
                        project_root=$2
                        eval "$3"
                        stop_engine_at_end
                        # Simulate a busy machine: the reader of the Maven output is slow to ignore signals.
                        trap() { [[ $1 ]] || sleep 0.5; builtin trap "$@"; }
                        logged_maven "quick tests" verify
                        """,
                        "verify",
                        MODULE.toString(),
                        folder.toString(),
                        settings));
    }

    private Path report(String module, String plugin, String name, String seconds) throws IOException {
        Path reports = Files.createDirectories(folder.resolve(module + "/target/" + plugin + "-reports"));
        return Files.writeString(reports.resolve("TEST-io.quorate." + name + ".xml"), """
                <?xml version="1.0" encoding="UTF-8"?>
                <testsuite name="io.quorate.%s" time="%s" tests="3" errors="0" skipped="0" failures="0">
                  <testcase name="one"/>
                </testsuite>
                """.formatted(name, seconds));
    }
}
