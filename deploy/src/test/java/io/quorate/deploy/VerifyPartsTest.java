package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which parts {@code verify --all} runs. Maven, git and their inputs are stubs. */
class VerifyPartsTest {
    /** The number of parts that run without being requested. */
    private static final int PARTS = 78;

    /** Matches the annotations that keep a test out of {@code .ci/run}. */
    private static final Pattern NOT_ON_EVERY_CHANGE =
            Pattern.compile("@Tag\\(\"(slow|chaos|chaos-soak)\"\\)|@EnabledIf");

    private static final Pattern TEST_METHOD = Pattern.compile("(?m)^ +@(\\w*Test|TestFactory|TestTemplate)\\b");
    private static final Pattern CLASS_LIST = Pattern.compile("-Dit\\.test=(\\S+)");

    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();

    /** The Maven stub records its arguments, and fails the simulation part if the file {@code fails} exists. */
    private static final String STUBS = """
            checked_out=c0ffee
            differences=''
            git() { if [[ $3 == status ]]; then printf %s "$differences"; else echo "$checked_out"; fi; }
            is_root() { true; }
            ensure() { true; }
            prepare_image() { true; }
            logged_maven() {
                shift
                [[ ${QUORATE_LOCAL_STYLE-} != here ]] || echo "$*" >>linted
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
        assertThat(ran).hasSize(PARTS).allMatch(line -> line.contains(" -o "));
        assertThat(ran.get(0)).isEqualTo("-B -ntp -Dincluded.integration-tests=quick -T2 -Psample -o verify");
        assertThat(ran).anyMatch(line -> line.contains(" -Dit.test=PageCostIT "));
        assertThat(ran).anyMatch(line -> line.contains(" -Dit.test=*SystemdIT "));
        assertThat(ran).anyMatch(line -> line.contains(" -Dit.test=AnsibleIT "));
        assertThat(ran).anyMatch(line -> line.contains("-pl node-agent") && line.contains("-Dpostgres.version=18"));

        CommandRun again = runAll("");
        assertThat(again.exitCode()).isZero();
        assertThat(again.output()).contains("quick tests: skipped, because it already passed on this commit");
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
                .contains("FAILED         simulation: random faults", "passed         a round of the benchmark");
        ran();

        assertThat(runAll("rm fails").exitCode()).isZero();
        assertThat(ran()).singleElement().asString().contains("SimulationRangesIT");
    }

    @Test
    void chosen_parts_run_alone_and_count_for_the_whole() throws IOException {
        CommandRun chosen = runAll("chosen_parts=('PostgreSQL 17' benchmark)");
        assertThat(chosen.exitCode()).isZero();
        assertThat(chosen.output())
                .contains("passed         a round of the benchmark")
                .doesNotContain("every change");
        assertThat(ran()).hasSize(9);

        assertThat(runAll("").exitCode()).isZero();
        assertThat(ran()).hasSize(PARTS - 9);
    }

    @Test
    void the_backup_tests_get_a_newer_pgbackrest_only_if_the_installed_one_is_too_old() throws IOException {
        runAll("pgbackrest() { echo 'pgBackRest 2.55.1'; }");
        assertThat(Files.readAllLines(folder.resolve("wrapped")))
                .allMatch(line -> line.contains("-Dpostgres.version=19"));

        runAll("again=yes; pgbackrest() { echo 'pgBackRest 2.45'; }");
        assertThat(Files.readAllLines(folder.resolve("wrapped")))
                .filteredOn(line -> !line.contains("-Dpostgres.version=19"))
                .hasSize(4)
                .allMatch(line -> line.startsWith("with-new-pgbackrest ") && line.contains("-Dpostgres.version=17"))
                .anyMatch(line -> line.contains("*Backup*IT"))
                .anyMatch(line -> line.contains("RestoreIT"));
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
    void each_listed_name_selects_only_its_own_part() {
        List<String> names = CommandRun.of(
                        Map.of(), List.of(MODULE.resolve("local/verify").toString(), "--list"))
                .output()
                .lines()
                .toList();

        assertThat(names)
                .hasSize(PARTS)
                .allSatisfy(name -> assertThat(names)
                        .filteredOn(other -> other.contains(name))
                        .hasSize(1));
    }

    @Test
    void the_longest_parts_run_only_on_request() throws IOException {
        assertThat(runAll("").output()).contains("on request     large model Large.cfg");
        assertThat(ran()).noneMatch(line -> line.matches(".*(Large.cfg|-Pendurance|SoakIT|large.megabytes).*"));

        runAll("chosen_parts=('large model')");
        assertThat(ran()).singleElement().asString().contains("-Dmodel.config=Large.cfg");
    }

    @Test
    void the_parts_for_every_change_check_the_style_and_do_not_repeat_the_quick_tests() throws IOException {
        runAll("chosen_parts=('every change')");

        assertThat(folder.resolve("linted")).hasContent("-B -ntp -o test-compile spotless:check");
        assertThat(ran())
                .filteredOn(line -> line.endsWith(" verify"))
                .hasSize(3)
                .allMatch(line -> line.contains("-Dexcluded.integration-tests=slow,quick"))
                .filteredOn(line -> !line.contains("-Dtest=None"))
                .singleElement()
                .asString()
                .contains("-Dincluded.unit-tests=sampled|lengthy")
                .doesNotContain("-Psample");
    }

    @Test
    void a_part_fails_if_its_image_cannot_be_built() throws IOException {
        CommandRun run = runAll("chosen_parts=('every change: containers'); prepare_image() { false; }");

        assertThat(run.exitCode()).isOne();
        assertThat(ran()).isEmpty();
    }

    /** Unit tests and untagged integration tests are selected by the suffix of their names. A part must name all others. */
    @Test
    void every_test_class_is_in_a_part() throws IOException {
        runAll("chosen_parts=('')");
        List<String> parts = ran();
        List<String> inNoPart = new ArrayList<>();

        for (Path file : testSources()) {
            String name = String.valueOf(file.getFileName()).replace(".java", "");
            String source = Files.readString(file);
            boolean needsContainers = source.contains("@Tag(\"chaos");
            boolean runs = name.endsWith("IT")
                    ? !NOT_ON_EVERY_CHANGE.matcher(source).find()
                            || parts.stream().anyMatch(part -> selects(part, name, needsContainers))
                    : name.endsWith("Test")
                            || source.contains("abstract class " + name)
                            || !TEST_METHOD.matcher(source).find();
            if (!runs) {
                inNoPart.add(name);
            }
        }

        assertThat(inNoPart)
                .as("test classes that no part in deploy/local/parts.sh runs")
                .isEmpty();
    }

    private static boolean selects(String part, String name, boolean needsContainers) {
        if (needsContainers && !part.contains("-Dchaos.groups=")) {
            return false;
        }
        return CLASS_LIST
                .matcher(part)
                .results()
                .flatMap(list -> Stream.of(list.group(1).split(",", -1)))
                .anyMatch(pattern -> name.matches(pattern.replace("*", ".*")));
    }

    private static List<Path> testSources() throws IOException {
        List<Path> sources = new ArrayList<>();
        try (Stream<Path> modules = Files.list(MODULE.resolve(".."))) {
            for (Path tests : modules.map(module -> module.resolve("src/test/java"))
                    .filter(Files::isDirectory)
                    .toList()) {
                try (Stream<Path> files = Files.walk(tests)) {
                    files.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
                }
            }
        }
        assertThat(sources).isNotEmpty();
        return sources;
    }

    @Test
    void an_interrupted_run_resumes_where_it_stopped() throws IOException {
        CommandRun interrupted = runAll("echo 143 >fails");
        assertThat(interrupted.exitCode()).isEqualTo(143);
        assertThat(interrupted.output())
                .contains("interrupted during 'simulation: random faults': run the same command again");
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
                "--al        | verify: invalid value \"--al\" for ARGUMENT: expected --all, --again, --part=TEXT, --list, --help, or a Maven option",
                "--offlin=no | verify: invalid value \"--offlin=no\" for ARGUMENT: expected --all, --again, --part=TEXT, --list, --help, or a Maven option"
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
                        for part in local/lib local/timing local/parts; do . "$1/$part.sh"; done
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
