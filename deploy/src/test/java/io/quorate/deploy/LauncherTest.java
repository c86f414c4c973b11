package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.needs.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the launcher scripts in a distribution without jars, using a stub Java that prints its arguments. */
class LauncherTest {
    private static final Path SOURCES =
            Path.of(System.getProperty("basedir", "")).resolve("src/main");

    private static final int UNPRIVILEGED_UID = 65_534;
    private static final String FORK = "-Djdk.lang.Process.launchMechanism=FORK";

    @TempDir
    Path folder;

    private final Map<String, String> environment = new HashMap<>();
    private Path home = Path.of("");

    @BeforeEach
    void lay_out_a_distribution() throws IOException {
        home = Files.createDirectories(folder.toRealPath().resolve("a distribution"));
        for (String file :
                List.of("bin/quorate-agent", "bin/clusterctl", "libexec/find-java.sh", "libexec/class-record.sh")) {
            Path copy = home.resolve(file);
            Files.createDirectories(home.resolve(Path.of(file).getName(0)));
            Files.copy(SOURCES.resolve(file), copy);
            makeExecutable(copy);
        }
        environment.put("HOME", folder.toRealPath().resolve("me").toString());
    }

    @Test
    void the_agent_is_started_with_its_libraries_options_and_arguments() throws IOException {
        environment.put("JAVA_HOME", java("25.0.3"));
        assertThat(start("quorate-agent", "--config", "/etc/a file.yaml")
                        .output()
                        .lines())
                .containsExactly(
                        "--sun-misc-unsafe-memory-access=allow",
                        "--enable-native-access=ALL-UNNAMED",
                        "-Xmx128m",
                        "-Xms32m",
                        "-Xmn4m",
                        "-XX:MinHeapFreeRatio=20",
                        "-XX:MetaspaceSize=64m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:CICompilerCount=1",
                        "-XX:-UseDynamicNumberOfCompilerThreads",
                        "-XX:-UsePerfData",
                        "-XX:+CrashOnOutOfMemoryError",
                        "-XX:+IgnoreUnrecognizedVMOptions",
                        "-XX:+UnlockExperimentalVMOptions",
                        "-XX:TrimNativeHeapInterval=10000",
                        "-XX:+UnlockDiagnosticVMOptions",
                        "-XX:AsyncDeflationInterval=10000",
                        "-XX:GuaranteedSafepointInterval=10000",
                        "-XX:ServiceThreadCleanupInterval=10000",
                        "-Dquorate.home=" + home,
                        "-XX:OnOutOfMemoryError=kill -KILL %p",
                        FORK,
                        "-cp",
                        home + "/lib/agent/*",
                        "io.quorate.agent.AgentMain",
                        "--config",
                        "/etc/a file.yaml");
    }

    @ParameterizedTest
    @CsvSource({"''", "-Xmx64m -XX:+ExitOnOutOfMemoryError"})
    void an_agent_that_runs_out_of_heap_exits_like_a_killed_one(String options) throws IOException {
        Path program = Files.writeString(
                folder.resolve("Big.java"),
                "class Big { public static void main(String[] a) { a = new String[1 << 28]; } }");
        String javaHome = java("25.0.3");
        // The real JVM gets all options, and runs the program instead of the agent's main class.
        Files.writeString(
                Path.of(javaHome, "bin/java"),
                "#!/bin/bash\nexec '%s/bin/java' \"${@:1:$#-1}\" '%s'\n"
                        .formatted(System.getProperty("java.home"), program));
        environment.put("JAVA_HOME", javaHome);
        environment.put("QUORATE_AGENT_JAVA_OPTS", options);

        CommandRun run = start("quorate-agent");

        assertThat(run.output()).contains("OutOfMemoryError: Java heap space");
        assertThat(run.exitCode()).isEqualTo(137);
    }

    @Test
    void the_agent_uses_one_malloc_arena_unless_the_operator_sets_a_number() throws IOException {
        String javaHome = java("25.0.3");
        Files.writeString(Path.of(javaHome, "bin/java"), "#!/bin/sh\necho \"[$MALLOC_ARENA_MAX] $3\"\n");
        environment.put("JAVA_HOME", javaHome);
        assertThat(start("quorate-agent", "run").output())
                .isEqualTo("[1] -Dquorate.launcher.variable=MALLOC_ARENA_MAX\n");
        assertThat(start("quorate-agent", "restore").output()).isEqualTo("[] -Xmx128m\n");
        environment.put("MALLOC_ARENA_MAX", "4");
        assertThat(start("quorate-agent", "run").output()).isEqualTo("[4] -Xmx128m\n");
    }

    @Test
    void letters_beyond_ascii_reach_java_in_every_locale() throws IOException {
        String javaHome = java("25.0.3");
        Files.writeString(Path.of(javaHome, "bin/java"), "#!/bin/sh\necho \"$LC_ALL\"\n");
        environment.put("JAVA_HOME", javaHome);
        for (String launcher : List.of("quorate-agent", "clusterctl")) {
            environment.remove("LANG");
            assertThat(start(launcher).output()).isEqualTo("C.UTF-8\n");
            environment.put("LANG", "xx_XX.utf8");
            assertThat(start(launcher).output()).isEqualTo("C.UTF-8\n");
            environment.put("LANG", "de_DE.ISO-8859-1");
            assertThat(start(launcher).output()).isEqualTo("\n");
        }
    }

    @Test
    void a_launcher_finds_its_distribution_by_a_relative_path_despite_cdpath() throws IOException {
        environment.put("JAVA_HOME", java("25.0.3"));
        environment.put("CDPATH", ".");
        for (String launcher : List.of("quorate-agent", "clusterctl")) {
            CommandRun run = CommandRun.of(
                    environment, List.of("sh", "-c", "cd \"$0\" && bin/$1 status", home.toString(), launcher));
            assertThat(run.output().lines()).endsWith("status");
        }
    }

    @Test
    void only_conflicting_options_are_removed_from_the_java_variables_of_the_host() throws IOException {
        String javaHome = java("25.0.3");
        Files.writeString(
                Path.of(javaHome, "bin/java"),
                "#!/bin/sh\necho \"$JAVA_TOOL_OPTIONS|$JDK_JAVA_OPTIONS|$_JAVA_OPTIONS\"\n");
        environment.put("JAVA_HOME", javaHome);
        environment.put("JAVA_TOOL_OPTIONS", "-XX:+UseG1GC -Da='b  c'");
        environment.put("JDK_JAVA_OPTIONS", "-Xss1m -XX:+UseZGC");
        environment.put("_JAVA_OPTIONS", "-Xms512m -Xmx1g");
        assertThat(start("quorate-agent").output()).isEqualTo("-Da='b  c'|-Xss1m|-Xmx1g\n");

        environment.put("_JAVA_OPTIONS", "-XX:+UseG1GC -Xms1g -XX:+UseDynamicNumberOfGCThreads");
        assertThat(start("quorate-agent").output()).endsWith("|-XX:+UseDynamicNumberOfGCThreads\n");
    }

    @Test
    void a_class_archive_is_used_only_with_the_java_version_that_created_it() throws IOException {
        reportUserId(UNPRIVILEGED_UID);
        for (String program : List.of("agent", "clusterctl")) {
            Path record = record(program);
            String launcher = program.equals("agent") ? "quorate-agent" : program;
            environment.put("JAVA_HOME", java("25.0.3"));
            assertThat(start(launcher).output().lines()).contains("-XX:SharedArchiveFile=" + record);
            environment.put("JAVA_HOME", java("25.0.4"));
            assertThat(start(launcher).output()).doesNotContain("SharedArchiveFile");
        }
    }

    @Test
    void a_class_archive_is_not_used_if_another_user_can_modify_or_replace_it() throws IOException {
        Path record = record("clusterctl");
        Path lib = record.resolveSibling("");
        environment.put("JAVA_HOME", java("25.0.3"));
        for (Path path : List.of(record, lib, home)) {
            Set<PosixFilePermission> before = Files.getPosixFilePermissions(path);
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxrwxrwx"));
            assertThat(start("clusterctl").output()).as(path.toString()).doesNotContain("SharedArchiveFile");
            Files.setPosixFilePermissions(path, before);
            assertThat(start("clusterctl").output()).as(path.toString()).contains("SharedArchiveFile");
        }
        Files.move(record, folder.resolve("elsewhere"));
        Files.createSymbolicLink(record, folder.resolve("elsewhere"));
        assertThat(start("clusterctl").output()).doesNotContain("SharedArchiveFile");
    }

    @Test
    void a_class_archive_is_not_used_with_newer_jars() throws IOException {
        Path record = record("clusterctl");
        environment.put("JAVA_HOME", java("25.0.3"));
        assertThat(start("clusterctl").output()).contains("SharedArchiveFile");
        // tar restores the modification time of the build.
        Path jars = record.resolveSibling("client");
        Files.createFile(jars.resolve("client.jar"));
        Files.setLastModifiedTime(jars, FileTime.from(Instant.EPOCH));
        assertThat(start("clusterctl").output()).doesNotContain("SharedArchiveFile");
    }

    @Test
    @Requires(root = true)
    void a_class_archive_owned_by_another_user_is_not_used() throws IOException {
        Path record = record("clusterctl");
        environment.put("JAVA_HOME", java("25.0.3"));
        for (Path path : List.of(record, record.resolveSibling(""), home)) {
            Files.setAttribute(path, "unix:uid", UNPRIVILEGED_UID);
            assertThat(start("clusterctl").output()).as(path.toString()).doesNotContain("SharedArchiveFile");
            Files.setAttribute(path, "unix:uid", 0);
        }
        assertThat(start("clusterctl").output()).contains("SharedArchiveFile");
    }

    @Test
    void root_does_not_use_the_class_archive_of_the_agent() throws IOException {
        Path record = record("agent");
        environment.put("JAVA_HOME", java("25.0.3"));
        reportUserId(UNPRIVILEGED_UID);
        assertThat(start("quorate-agent", "stop").output()).contains(record.toString());
        reportUserId(0);
        assertThat(start("quorate-agent", "stop").output()).endsWith("stop\n").doesNotContain("SharedArchiveFile");
    }

    @Test
    void the_class_archive_of_the_agent_is_not_used_if_the_user_is_unknown() throws IOException {
        Path record = record("agent");
        environment.put("JAVA_HOME", java("25.0.3"));
        reportUserId(UNPRIVILEGED_UID);
        Files.writeString(folder.resolve("stubs/id"), "#!/bin/sh\nexit 1\n");
        assertThat(start("quorate-agent", "stop").output()).endsWith("stop\n").doesNotContain(record.toString());
    }

    @ParameterizedTest
    @CsvSource({"postgres, true", "nobody, false"})
    @Requires(root = true)
    void only_postgres_uses_the_installed_class_archive_of_the_agent(String user, boolean isUsed) throws IOException {
        Path record = record("agent");
        environment.put("JAVA_HOME", java("25.0.3"));
        assertThat(CommandRun.of(environment, List.of("chmod", "-R", "go+rX", folder.toString())))
                .isEqualTo(new CommandRun(0, ""));

        String output = CommandRun.of(
                        environment,
                        List.of(
                                "env",
                                "-C",
                                "/",
                                "setpriv",
                                "--reuid=" + user,
                                home.resolve("bin/quorate-agent").toString(),
                                "stop"))
                .output();

        assertThat(output).endsWith("stop\n");
        assertThat(output.contains(record.toString())).isEqualTo(isUsed);
    }

    /** Replaces the id command, so that the result does not depend on the user who runs the test. */
    private void reportUserId(int uid) throws IOException {
        Path stubs = Files.createDirectories(folder.resolve("stubs"));
        makeExecutable(Files.writeString(stubs.resolve("id"), "#!/bin/sh\necho " + uid + "\n"));
        environment.put("PATH", stubs + ":/usr/bin:/bin");
    }

    private Path record(String program) throws IOException {
        Path jars = Files.createDirectories(home.resolve("lib").resolve(program.equals("agent") ? program : "client"));
        return Files.createFile(jars.resolveSibling(program + "-java25.0.3.jsa"));
    }

    @Test
    void options_of_the_environment_replace_the_default_ones() throws IOException {
        environment.put("JAVA_HOME", java("25"));
        environment.put("QUORATE_AGENT_JAVA_OPTS", "-Xmx1g -Da=b");
        environment.put("CLUSTERCTL_JAVA_OPTS", "-Xmx2g");
        assertThat(start("quorate-agent").output().lines())
                .containsSequence("-Xmx1g", "-Da=b", "-Dquorate.home=" + home)
                .doesNotContain("-Xmx128m");
        assertThat(start("clusterctl").output().lines()).startsWith("-Xmx2g", FORK, "-cp");
    }

    @Test
    void programs_are_started_without_the_helper_that_a_java_update_replaces() throws IOException {
        environment.put("QUORATE_AGENT_JAVA_OPTS", "-Xmx1g");
        environment.put("CLUSTERCTL_JAVA_OPTS", "-Xmx2g");

        for (String launcher : List.of("quorate-agent", "clusterctl")) {
            environment.put("JAVA_HOME", java("25.0.3"));
            assertThat(start(launcher).output().lines()).contains(FORK);
        }
    }

    @ParameterizedTest
    @CsvSource({"0, FORK", "2, VFORK"})
    void the_agent_does_not_fork_without_memory_overcommit(int mode, String mechanism) throws IOException {
        Path setting = Files.writeString(folder.resolve("overcommit"), mode + "\n");
        Path launcher = home.resolve("bin/quorate-agent");
        Files.writeString(
                launcher, Files.readString(launcher).replace("/proc/sys/vm/overcommit_memory", setting.toString()));
        environment.put("JAVA_HOME", java("25.0.3"));

        assertThat(start("quorate-agent", "run").output().lines())
                .contains("-Djdk.lang.Process.launchMechanism=" + mechanism);
    }

    @Test
    void the_exit_code_is_that_of_the_program() throws IOException {
        environment.put("JAVA_HOME", java("25"));
        assertThat(start("clusterctl", "exit", "3").exitCode()).isEqualTo(3);
    }

    @Test
    void clusterctl_is_started_with_options_for_fast_startup() throws IOException {
        environment.put("JAVA_HOME", java("25.0.3"));
        assertThat(start("clusterctl", "status").output().lines())
                .containsExactly(
                        "-XX:TieredStopAtLevel=1",
                        "-XX:CompileThresholdScaling=8",
                        "-XX:CompileCommand=quiet",
                        "-XX:CompileCommand=CompileThresholdScaling,sun.security.util.math.*::*,0.03",
                        "-XX:CompileCommand=CompileThresholdScaling,java.lang.Math::*ultiplyHigh,0.03",
                        "-XX:+UseSerialGC",
                        "-XX:-UsePerfData",
                        FORK,
                        "-cp",
                        home + "/lib/client/*",
                        "io.quorate.client.cli.ClusterctlMain",
                        "status");
    }

    @Test
    void a_launcher_finds_its_distribution_through_symbolic_links() throws IOException {
        environment.put("JAVA_HOME", java("25"));
        Path first = Files.createSymbolicLink(folder.resolve("first"), home.resolve("bin/clusterctl"));
        Path second = Files.createSymbolicLink(folder.resolve("second"), first.getFileName());
        for (List<String> command : List.of(
                List.of(second.toString()),
                List.of("sh", "-c", "cd '" + folder + "' && sh second"),
                List.of("sh", "-c", "cd '" + home + "/bin' && sh clusterctl"))) {
            assertThat(CommandRun.of(environment, command).output().lines())
                    .as(command.toString())
                    .contains(home + "/lib/client/*");
        }
    }

    @Test
    void java_is_found_on_the_path_and_queried_for_its_version_without_a_release_file() throws IOException {
        Path bin = Path.of(java("25.0.3"), "bin");
        Files.delete(bin.resolveSibling("release"));
        environment.put("PATH", bin + ":/usr/bin:/bin");
        assertThat(start("clusterctl", "status").output().lines()).endsWith("status");
    }

    @Test
    void rejects_an_older_java_and_states_the_required_version() throws IOException {
        searchForJavaOnlyInTheTestFolder();
        for (String version : List.of("21.0.7", "1.8.0_392")) {
            environment.put("JAVA_HOME", java(version));
            for (String launcher : List.of("clusterctl", "quorate-agent")) {
                CommandRun run = start(launcher);
                assertThat(run.exitCode()).isEqualTo(69);
                assertThat(run.output())
                        .startsWith(launcher + ": ")
                        .contains("is version " + version + "; Java 25 or later is required");
            }
        }
    }

    private void searchForJavaOnlyInTheTestFolder() throws IOException {
        Path finder = home.resolve("libexec/find-java.sh");
        Files.writeString(finder, Files.readString(finder).replace("/usr/lib/jvm", folder.toString()));
    }

    @ParameterizedTest
    @CsvSource({"PATH, /bin:/usr/bin:/bin", "JAVA_HOME, ''"})
    void an_installed_java_replaces_one_that_is_too_old(String variable, String suffix) throws IOException {
        searchForJavaOnlyInTheTestFolder();
        environment.put(variable, java("21.0.7") + suffix);
        assertThat(start("clusterctl").output()).contains("is version 21.0.7; Java 25 or later is required");

        java("25.0.3");
        assertThat(start("clusterctl", "*").output().lines()).contains(FORK).endsWith("*");
    }

    @Test
    void rejects_a_java_home_without_java_and_names_it() {
        environment.put("JAVA_HOME", "/nowhere");
        CommandRun run = start("clusterctl");
        assertThat(run.exitCode()).isEqualTo(69);
        assertThat(run.output())
                .isEqualTo(
                        "clusterctl: invalid value \"/nowhere\" for JAVA_HOME: expected the home directory of Java 25 or later, but it has no bin/java\n");
    }

    private CommandRun start(String launcher, String... arguments) {
        List<String> command =
                new ArrayList<>(List.of(home.resolve("bin").resolve(launcher).toString()));
        command.addAll(List.of(arguments));
        return CommandRun.of(environment, command);
    }

    /** Creates a Java home whose java prints its arguments, one per line. */
    private String java(String version) throws IOException {
        Path javaHome = folder.toRealPath().resolve("java-" + version);
        Path java = Files.createDirectories(javaHome.resolve("bin")).resolve("java");
        Files.writeString(javaHome.resolve("release"), "IMPLEMENTOR=\"x\"\nJAVA_VERSION=\"" + version + "\"\n");
        Files.writeString(java, """
                #!/bin/sh
                [ "$1" = -version ] && echo 'openjdk version "%s" 2025-04-15' >&2 && exit 0
                printf '%%s\\n' "$@"
                for argument; do
                    [ "$previous" = exit ] && exit "$argument"
                    previous=$argument
                done
                exit 0
                """.formatted(version));
        makeExecutable(java);
        return javaHome.toString();
    }

    private static void makeExecutable(Path file) throws IOException {
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}
