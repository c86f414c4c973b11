package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which parts {@code verify --all} runs. Maven, git and their inputs are stubs. */
class VerifyPartsTest {
    /** The number of parts if there is one large model configuration. */
    private static final int PARTS = 27;

    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();

    /** The Maven stub records its arguments, and fails the simulation part if the file {@code fails} exists. */
    private static final String STUBS = """
            checked_out=c0ffee
            differences=''
            git() { if [[ $3 == status ]]; then printf %s "$differences"; else echo "$checked_out"; fi; }
            timed_maven() {
                echo "$*" >>ran
                [[ ! ${maven_wrapper-} ]] || echo "${maven_wrapper##*/} $*" >>wrapped
                [[ ! -e fails || $* != *simulated-lives.tsv* ]] || return "$(cat fails)"
            }
            tools='JDK 17'
            project_root=$PWD
            passed_parts=$PWD/target/passed-parts.txt
            """;

    @TempDir
    Path folder;

    @BeforeEach
    void there_is_a_large_configuration() throws IOException {
        Files.createDirectories(folder.resolve("consensus/model"));
        Files.createFile(folder.resolve("consensus/model/Large.cfg"));
    }

    @Test
    void every_part_runs_with_the_arguments_of_the_caller_and_none_is_repeated_on_the_same_commit() throws IOException {
        assertThat(runAll("").exitCode()).isZero();
        List<String> ran = ran();
        assertThat(ran).hasSize(PARTS).allMatch(line -> line.endsWith(" -o verify"));
        assertThat(ran.get(0)).isEqualTo("-B -ntp -Pchaos-smoke -o verify");
        assertThat(ran).anyMatch(line -> line.contains("-Dmodel.config=Large.cfg"));
        assertThat(ran).anyMatch(line -> line.contains(" -Dit.test=PageCostIT "));
        assertThat(ran).anyMatch(line -> line.contains(" -Dit.test=*SystemdIT "));
        assertThat(ran).anyMatch(line -> line.contains("-pl node-agent") && line.contains("-Dpostgres.version=18"));

        CommandRun again = runAll("");
        assertThat(again.exitCode()).isZero();
        assertThat(again.output()).contains("every change: skipped, because it already passed on this commit");
        assertThat(ran()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "another commit,            checked_out=decaf",
        "a changed file,            differences=' M pom.xml'",
        "other arguments for Maven, arguments=(-q)",
        "--again,                   again=yes"
    })
    void all_parts_run_again_with(String difference, String change) throws IOException {
        runAll("");
        int parts = ran().size();
        assertThat(runAll(change).exitCode()).isZero();
        assertThat(ran()).as(difference).hasSize(parts);
    }

    @Test
    void results_of_a_modified_checkout_are_not_recorded() throws IOException {
        CommandRun run = runAll("differences='?? new'");
        assertThat(run.output()).contains("the working tree does not match a commit");
        assertThat(folder.resolve("target/passed-parts.txt")).doesNotExist();
    }

    @Test
    void a_part_that_fails_keeps_no_other_from_running_and_is_repeated_alone() throws IOException {
        CommandRun failed = runAll("echo 1 >fails");
        assertThat(failed.exitCode()).isEqualTo(1);
        assertThat(failed.output())
                .contains("FAILED         simulated lives", "passed         a round of the benchmark");
        ran();

        assertThat(runAll("rm fails").exitCode()).isZero();
        assertThat(ran()).singleElement().asString().contains("SimulationRangesIT");
    }

    @Test
    void chosen_parts_run_alone_and_count_for_the_whole() throws IOException {
        CommandRun chosen = runAll("chosen_parts=('PostgreSQL 17' benchmark)");
        assertThat(chosen.exitCode()).isZero();
        assertThat(chosen.output()).contains("not chosen     every change", "passed         a round of the benchmark");
        assertThat(ran()).hasSize(4);

        assertThat(runAll("").exitCode()).isZero();
        assertThat(ran()).hasSize(PARTS - 4);
    }

    @Test
    void the_backup_tests_get_a_newer_pgbackrest_only_if_the_installed_one_is_too_old() throws IOException {
        runAll("pgbackrest() { echo 'pgBackRest 2.55.1'; }");
        assertThat(folder.resolve("wrapped")).doesNotExist();

        runAll("again=yes; pgbackrest() { echo 'pgBackRest 2.45'; }");
        assertThat(Files.readAllLines(folder.resolve("wrapped")))
                .singleElement(InstanceOfAssertFactories.STRING)
                .startsWith("with-new-pgbackrest ")
                .contains("-Dpostgres.version=17", "*Backup*IT", "*Restore*IT");
    }

    @Test
    void an_unknown_part_name_is_refused_before_any_part_runs() throws IOException {
        CommandRun run = runAll("chosen_parts=(benchmark '*')");
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.output())
                .contains(
                        "  the cost of the page\n",
                        "invalid value \"*\" for --part: expected a substring of one of the part names");
        assertThat(ran()).isEmpty();
    }

    @Test
    void a_slow_test_on_real_nodes_is_in_one_part_whatever_its_name() throws IOException {
        runAll("chosen_parts=('slow tests on real nodes')");
        List<String> patterns = ran().stream()
                .map(line -> line.replaceFirst(".*%regex\\[(\\S+)],!PageCostIT,.*", "$1"))
                .toList();
        for (char initial = 'A'; initial <= 'Z'; initial++) {
            String test = "io/quorate/deploy/cluster/" + initial + "nyOtherIT.class";
            assertThat(patterns).as(test).filteredOn(test::matches).hasSize(1);
        }
    }

    @Test
    void an_interrupted_run_resumes_where_it_stopped() throws IOException {
        CommandRun interrupted = runAll("echo 143 >fails");
        assertThat(interrupted.exitCode()).isEqualTo(143);
        assertThat(interrupted.output()).contains("interrupted during 'simulated lives': run the same command again");
        int before = ran().size();

        assertThat(runAll("rm fails").exitCode()).isZero();
        assertThat(ran()).hasSize(PARTS - before + 1).first().asString().contains("SimulationRangesIT");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--again     | verify: invalid value \"--again\" for ARGUMENT: expected --all together with --again",
                "--part=slow | verify: invalid value \"--part\" for ARGUMENT: expected --all together with --part",
                "--al        | verify: invalid value \"--al\" for ARGUMENT: expected --all, --again, --part=TEXT, --help, or a Maven option",
                "--offlin=no | verify: invalid value \"--offlin=no\" for ARGUMENT: expected --all, --again, --part=TEXT, --help, or a Maven option"
            })
    void an_invalid_option_is_refused_with_the_valid_options(String option, String answer) throws IOException {
        Path mvn = Files.writeString(folder.resolve("mvn"), "#!/bin/sh\necho ' -o,--offline    Work offline'\n");
        Files.setPosixFilePermissions(mvn, PosixFilePermissions.fromString("rwxr-xr-x"));
        CommandRun run = CommandRun.of(
                Map.of("PATH", folder + ":/usr/bin:/bin", "JAVA_HOME", System.getProperty("java.home")),
                List.of(MODULE.resolve("local/verify").toString(), option));
        assertThat(run.exitCode()).as(run.output()).isEqualTo(2);
        assertThat(run.output()).startsWith(answer);
    }

    private CommandRun runAll(String before) {
        return CommandRun.of(
                Map.of("JAVA_HOME", "/jdk"),
                List.of(
                        "bash",
                        "-c",
                        """
                        set -euo pipefail
                        cd "$2"
                        for part in local/lib local/timing local/style local/parts; do . "$1/$part.sh"; done
                        container_tests=(-Pchaos-smoke)
                        arguments=(-o)
                        again=''
                        """ + STUBS + before + "\nrun_parts\n",
                        "verify",
                        MODULE.toString(),
                        folder.toString()));
    }

    /** Returns the Maven invocations recorded since the previous call. */
    private List<String> ran() throws IOException {
        Path file = folder.resolve("ran");
        List<String> lines = Files.exists(file) ? Files.readAllLines(file) : List.of();
        Files.deleteIfExists(file);
        return lines;
    }
}
