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
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which parts {@code verify --all} runs. Maven, git and their inputs are stubs. */
class VerifyPartsTest {
    /** Matches the annotations that keep a test out of {@code .ci/run}. */
    private static final Pattern NOT_ON_EVERY_CHANGE =
            Pattern.compile("@Tag\\(\"(slow|chaos|chaos-soak)\"\\)|@EnabledIf");

    private static final Pattern TEST_METHOD = Pattern.compile("(?m)^ +@(\\w*Test|TestFactory|TestTemplate)\\b");
    private static final Pattern FIRST_TAG = Pattern.compile("-D(?:chaos\\.)?groups=([a-z-]+)");
    private static final String FIT = "This commit is fit for release";

    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();

    private static final List<String> PARTS = CommandRun.of(
                    Map.of(), List.of(MODULE.resolve("local/verify").toString(), "--list"))
            .output()
            .lines()
            .toList();

    /** The Maven stub records its arguments, and fails the simulation part if the file {@code fails} exists. */
    private static final String STUBS = """
            checked_out=c0ffee
            differences=''
            outcome_of_tests=passed
            git() { if [[ $3 == status ]]; then printf %s "$differences"; else echo "$checked_out"; fi; }
            pgbackrest() { echo 'pgBackRest 2.45'; }
            ensure() { echo "$*" >>installed; }
            prepare_image() { true; }
            logged_maven() {
                local tests=$(files_of "$1").tsv
                [[ $1 != build ]] || { echo built >>builds && return; }
                shift
                printf '%s\\t1\\tOneIT.one\\ta reason\\n' "$outcome_of_tests" >"$tests"
                [[ ${QUORATE_LOCAL_STYLE-} != here ]] || echo "$*" >>linted
                echo "$*" >>ran
                [[ ! ${maven_wrapper-} ]] || echo "${maven_wrapper[*]} $*" >>wrapped
                [[ -e fails && $* == *groups=simulation* ]] || return 0
                printf 'failed\\t1\\tTwoIT.two\\ta lost row\\n' >>"$tests"
                touch "${tests%.tsv}.log"
                return "$(cat fails)"
            }
            tools='JDK 17'
            project_root=$PWD
            """;

    /** Replaces the stub of git by a real repository, and the tier by four parts that each run one test class. */
    private static final String REPOSITORY = """
            unset -f git
            tests=deploy/src/test/java
            commit_all() { git add -A && git -c user.name=test -c user.email=test@localhost commit -qm change; }
            release_parts() {
                part quick ManualCommandsTest
                goals=spotless:check part style
                part fencing FencingIT '-Dgroups=fencing & slow'
                part security SecurityIT '-Dgroups=security & slow'
            }
            logged_maven() {
                [[ $1 == build ]] || echo "$1" >>ran
                [[ $1 == build || $1 == style ]] || printf '%s\\t1\\t%s.one\\t\\n' "$outcome_of_tests" "$4" >"$(files_of "$1").tsv"
            }
            """;

    private static final String FIRST_COMMIT = """
            git init -q
            printf '%s\\n' target ran >.gitignore
            mkdir docs
            printf '%s\\n' '# Check' '```sh' 'clusterctl status' '```' >docs/page.md
            echo 'class Reader { String page = "docs/page.md"; }' >$tests/Reader.java
            echo '@Tag("security") class SecurityIT { Reader reader; }' >$tests/SecurityIT.java
            echo 'abstract class BaseIT {}' >$tests/BaseIT.java
            echo '@Tag("fencing") class FencingIT extends BaseIT {}' >$tests/FencingIT.java
            commit_all
            """;

    @TempDir
    Path folder;

    @BeforeEach
    void there_is_a_large_configuration() throws IOException {
        Files.createDirectories(folder.resolve("consensus/model"));
        Files.createFile(folder.resolve("consensus/model/Large.cfg"));
        Files.createDirectories(folder.resolve("deploy/src/test/java"));
    }

    @Test
    void every_part_runs_after_one_build_and_none_is_repeated_on_the_same_commit() throws IOException {
        CommandRun first = runAll("");
        assertThat(first.exitCode()).as(first.output()).isZero();
        assertThat(ran()).hasSameSizeAs(PARTS).allMatch(line -> line.contains(" -Drelease.run=true "));
        assertThat(folder.resolve("builds")).hasContent("built");
        assertThat(folder.resolve("target/verify/report.txt"))
                .content()
                .contains("Commit c0ffee", FIT)
                .contains(PARTS);

        CommandRun again = runAll("");
        assertThat(again.exitCode()).isZero();
        assertThat(again.output()).contains("quick tests: skipped, because it already passed", FIT);
        assertThat(ran()).isEmpty();

        assertThat(runAll("checked_out=decaf; chosen_parts=(security)").output())
                .containsPattern("passed +decaf .* slow tests of security")
                .containsPattern("passed +c0ffee .* slow tests of fencing")
                .doesNotContain(FIT);
    }

    @Test
    void maven_arguments_reach_every_part_and_prevent_the_verdict() throws IOException {
        assertThat(runAll("arguments=(-Drelease.run=false)").output()).doesNotContain(FIT);
        assertThat(ran()).hasSameSizeAs(PARTS).allMatch(line -> line.matches(".*run=true .*-Drelease.run=false .*"));
    }

    @ParameterizedTest
    @CsvSource({
        "another commit,            checked_out=decaf",
        "a changed file,            differences=' M pom.xml'",
        "other arguments for Maven, arguments=(-q)",
        "--again,                   again=yes"
    })
    void a_part_runs_again_with(String difference, String change) throws IOException {
        runAll("chosen_parts=(security)");
        assertThat(runAll("chosen_parts=(security); " + change).exitCode()).isZero();
        assertThat(ran()).as(difference).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    echo prose >>docs/page.md; echo '# New' >docs/new.md    |
                    sed -i s/status/history/ docs/page.md                    | quick, security
                    sed -i s/Check/Inspect/ docs/page.md                     | quick, security
                    cp docs/page.md docs/unread.md                           | quick
                    echo '// A comment' >>$tests/SecurityIT.java             | style, security
                    echo '// A comment' >>$tests/BaseIT.java                 | style, fencing
                    echo '@Tag("fencing")' >$tests/NewIT.java                | quick, style, fencing
                    echo '// A comment' >>$tests/Reader.java                 | quick, style, fencing, security
                    echo 'class Agent {}' >Agent.java                        | quick, style, fencing, security
                    mkdir node-agent; echo R1 >node-agent/rules.md           | quick, style, fencing, security
                    """)
    void a_commit_repeats_only_the_parts_that_it_affects(String change, @Nullable String repeated) throws IOException {
        List<String> expected = repeated == null ? List.of() : List.of(repeated.split(", ", -1));
        CommandRun first = runAll(REPOSITORY + FIRST_COMMIT);
        assertThat(first.output()).contains(FIT);
        ran();

        CommandRun second = runAll(REPOSITORY + change + "; commit_all");

        assertThat(second.output()).contains(FIT).doesNotContain("does not count");
        assertThat(ran()).hasSameSizeAs(expected);
        for (String part : List.of("quick", "style", "fencing", "security")) {
            String row = "(?m)^passed +" + testedCommit(expected.contains(part) ? second : first) + " .* " + part + "$";
            assertThat(second.output()).containsPattern(row);
        }
    }

    @Test
    void a_failure_survives_a_documentation_commit_and_a_pass_does_not_survive_the_loss_of_its_commit() {
        runAll(REPOSITORY + FIRST_COMMIT + "outcome_of_tests=failed; chosen_parts=(security)");
        assertThat(runAll(REPOSITORY + "echo prose >>docs/page.md; commit_all; chosen_parts=(fencing)")
                        .output())
                .contains("This commit is not fit for release: 1 of the parts failed.");

        assertThat(runAll(REPOSITORY + "rm -rf .git; git init -q; commit_all; chosen_parts=(quick)")
                        .output())
                .containsPattern("passed .* fencing\n +This result does not count")
                .contains("3 of the 4 parts have no valid result");
    }

    private static String testedCommit(CommandRun run) {
        return run.output().replaceFirst("(?s).*\nCommit (\\w{8}).*", "$1");
    }

    @Test
    void results_of_a_modified_checkout_do_not_count_for_the_commit() throws IOException {
        CommandRun run = runAll("chosen_parts=(security); differences='?? new'");
        assertThat(run.output()).contains("the working tree does not match a commit");
        runAll("chosen_parts=(security)");
        assertThat(ran()).hasSize(2);
    }

    @Test
    void a_part_that_fails_keeps_no_other_from_running_and_is_repeated_alone() throws IOException {
        CommandRun failed = runAll("echo 1 >fails");
        assertThat(failed.exitCode()).isEqualTo(1);
        assertThat(failed.output())
                .containsPattern(
                        "FAILED +c0ffee +\\d+ +1 +1 +0 +simulation.*\n +failed: TwoIT.two: a lost row\npassed ")
                .doesNotContain(FIT);
        ran();

        assertThat(runAll("rm fails").output()).contains(FIT, "This part failed before on the same commit");
        assertThat(ran()).singleElement().asString().contains("groups=simulation");

        assertThat(runAll("chosen_parts=(operator); outcome_of_tests=failed").output())
                .as("a part outside the tier fails")
                .doesNotContain(FIT);
    }

    @Test
    void a_part_fails_if_all_its_tests_were_skipped() {
        CommandRun run = runAll("chosen_parts=(security); outcome_of_tests=skipped");
        assertThat(run.exitCode()).isOne();
        assertThat(run.output()).contains("skipped: OneIT.one: a reason");
    }

    @Test
    void a_part_installs_the_tools_that_its_tests_declare() throws IOException {
        Path tests = folder.resolve("deploy/src/test/java");
        String source = "@Tag(\"%s\")\n@Requires(\n    root = true,\n    tools = {%s})\n";
        Files.writeString(tests.resolve("OneIT.java"), source.formatted("security", "\"jq\", \"vde-switch\""));
        Files.writeString(tests.resolve("TwoIT.java"), source.formatted("routing", "\"haproxy\""));

        runAll("chosen_parts=(security)");

        assertThat(folder.resolve("installed")).hasContent("jq vde-switch");
    }

    @ParameterizedTest
    @CsvSource({"2.55.1, 19", "2.45, 16 17 18 19"})
    void a_part_gets_a_newer_pgbackrest_only_if_the_installed_one_is_too_old(String installed, String versions)
            throws IOException {
        runAll("chosen_parts=('servers of'); pgbackrest() { echo 'pgBackRest " + installed + "'; }");

        assertThat(Files.readAllLines(folder.resolve("wrapped")))
                .map(line -> line.replaceFirst(".*with-new-pgbackrest .*-Dpostgres.version=(\\d+).*", "$1"))
                .containsExactly(versions.split(" ", -1));
    }

    @Test
    void an_unknown_part_name_is_refused_before_any_part_runs() throws IOException {
        CommandRun run = runAll("chosen_parts=(benchmark '*')");
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.output())
                .contains(
                        "  quick tests\n",
                        "invalid value \"*\" for --part: expected a substring of one of the part names");
        assertThat(ran()).isEmpty();
    }

    @Test
    void each_listed_name_selects_only_its_own_part() {
        assertThat(PARTS)
                .isNotEmpty()
                .allSatisfy(name -> assertThat(PARTS)
                        .filteredOn(other -> other.contains(name))
                        .hasSize(1));
    }

    @Test
    void the_longest_parts_run_only_on_request() throws IOException {
        assertThat(PARTS).noneMatch(name -> name.matches("large model.*|endurance.*|10 GB.*|.*benchmark.*"));

        runAll("chosen_parts=('large model')");
        assertThat(ran()).singleElement().asString().contains("-Dmodel.config=Large.cfg");
    }

    @Test
    void the_extended_tests_run_in_their_own_part_and_not_with_their_subjects() throws IOException {
        runAll("chosen_parts=('slow tests of')");
        assertThat(ran()).isNotEmpty().allMatch(line -> line.contains(" & !extended "));

        runAll("chosen_parts=(extended)");
        assertThat(ran()).singleElement().asString().contains(" -Dgroups=extended ");
    }

    @Test
    void the_parts_for_every_change_check_the_style_and_do_not_repeat_the_quick_tests() throws IOException {
        runAll("chosen_parts=('every change')");

        assertThat(folder.resolve("linted")).hasContent("-B -ntp -T2 -Drelease.run=true test-compile spotless:check");
        assertThat(ran())
                .filteredOn(line -> line.endsWith(" verify"))
                .hasSize(3)
                .allMatch(line -> line.contains("-Dexcluded.integration-tests=slow,quick"))
                .filteredOn(line -> !line.contains("-Dtest=None"))
                .singleElement()
                .asString()
                .contains("-Dincluded.unit-tests=lengthy");
    }

    @Test
    void a_part_fails_if_its_image_cannot_be_built() throws IOException {
        CommandRun run = runAll("chosen_parts=('every change: containers'); prepare_image() { false; }");

        assertThat(run.exitCode()).isOne();
        assertThat(ran()).isEmpty();
    }

    /** Unit tests and untagged integration tests are selected by the suffix of their names. All others need a subject. */
    @Test
    void every_test_class_is_in_a_part() throws IOException {
        runAll("chosen_parts=('slow tests of' chaos: 'the model' simulation: benchmark 'with random faults')");
        List<String> parts = ran();
        List<String> inNoPart = new ArrayList<>();

        for (Path file : testSources()) {
            String name = String.valueOf(file.getFileName()).replace(".java", "");
            String source = Files.readString(file);
            boolean needsContainers = source.contains("@Tag(\"chaos");
            boolean runs = name.endsWith("IT")
                    ? !NOT_ON_EVERY_CHANGE.matcher(source).find()
                            || parts.stream().anyMatch(part -> selects(part, source, needsContainers))
                    : name.endsWith("Test")
                            || source.contains("abstract class " + name)
                            || !TEST_METHOD.matcher(source).find();
            if (!runs) {
                inNoPart.add(name);
            }
        }

        assertThat(inNoPart)
                .as("test classes without a subject tag from deploy/local/parts.sh")
                .isEmpty();
    }

    private static boolean selects(String part, String source, boolean needsContainers) {
        if (needsContainers != part.contains("-Dchaos.groups=")) {
            return false;
        }
        return FIRST_TAG.matcher(part).results().anyMatch(tag -> source.contains("@Tag(\"" + tag.group(1) + "\")"));
    }

    /** The exceptions skip an unchanged model, and what the caller has excluded with a property. */
    @Test
    void no_test_skips_itself_in_a_release_run() throws IOException {
        Pattern skip = Pattern.compile("(?m)^import .*\\.(Assumptions|Disabled\\w*|Enabled\\w*)\\b");
        List<String> skipping = new ArrayList<>();
        for (Path file : testSources()) {
            if (!file.toString().contains("/deploy/benchmark/")
                    && skip.matcher(Files.readString(file)).find()) {
                skipping.add(String.valueOf(file.getFileName()));
            }
        }

        assertThat(skipping)
                .as("use @Requires or Needs.require")
                .containsOnly(
                        "Needs.java",
                        "ProtocolModelIT.java",
                        "ReferencePageTest.java",
                        "SimulationRangesIT.java",
                        "SlowModelChecks.java");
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
        assertThat(interrupted.output()).contains("interrupted during 'simulation: ", "run the same command again");
        int before = ran().size();

        assertThat(runAll("rm fails").exitCode()).isZero();
        assertThat(ran()).hasSize(PARTS.size() - before + 1).first().asString().contains("groups=simulation");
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
        Path mvn = Files.writeString(
                folder.resolve("mvn"), "#!/bin/sh\necho 'Apache Maven 3.10.3'\necho ' -o,--offline    Work offline'\n");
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
                        for part in local/lib local/timing local/parts local/changes local/release; do . "$1/$part.sh"; done
                        arguments=()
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
