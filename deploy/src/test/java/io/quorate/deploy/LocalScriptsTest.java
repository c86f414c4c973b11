package io.quorate.deploy;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how the scripts in {@code local} handle missing tools. Every command that would change this machine is stubbed.
 */
class LocalScriptsTest {
    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath();

    private static final String NOTHING_IS_INSTALLED = """
            find_jdk() { return 1; }
            find_postgresql() { return 1; }
            has_maven() { return 1; }
            install_from_conda() { echo "conda ${*: -1}"; }
            have() { [[ $1 == apt-get ]]; }
            apt_get() { echo "apt-get $*"; grep create_main_cluster "$new_cluster_settings" || true; }
            is_in_archive() { [[ $1 == $archive ]]; }
            """;

    @TempDir
    Path folder;

    @Test
    void nothing_is_done_if_nothing_is_missing() {
        CommandRun run = bash("""
                find_jdk() { echo /jdk; }
                find_postgresql() { echo /postgresql; }
                have() { true; }
                mvn() { echo 'Apache Maven 3.10.0'; }
                apt_get() { echo "apt-get $*"; }
                ensure jdk maven postgresql iproute2 debootstrap docker haproxy prometheus curl
                """);
        assertThat(run).isEqualTo(new CommandRun(0, ""));
    }

    @Test
    void lists_the_packages_to_install_for_a_non_root_user() {
        CommandRun run = bash(NOTHING_IS_INSTALLED + "id() { echo 1000; }\nensure jdk maven postgresql\n");
        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.output())
                .contains("missing: jdk maven postgresql", "openjdk-25-jdk-headless", "create_main_cluster = false")
                .doesNotContain("apt-get ");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"#create_main_cluster = true\n", "create_main_cluster = true\n", "start_conf = 'auto'\n", ""})
    void no_cluster_is_created_with_the_server_package(String settings) throws IOException {
        Files.writeString(folder.resolve("createcluster.conf"), settings);
        CommandRun run = asRoot("none", "postgresql");
        assertThat(run.exitCode()).as(run.output()).isZero();
        assertThat(run.output().lines().filter(line -> line.startsWith("apt-get") || line.startsWith("create")))
                .containsSubsequence(
                        "apt-get install -y --no-install-recommends postgresql-common",
                        "apt-get install -y --no-install-recommends postgresql",
                        "create_main_cluster = false")
                .containsOnlyOnce("apt-get update");
    }

    @Test
    void prefers_the_oldest_supported_jdk_and_falls_back_to_conda_forge() throws IOException {
        Files.createFile(folder.resolve("createcluster.conf"));
        assertThat(asRoot("openjdk-25-jdk-headless", "jdk").output()).contains("recommends openjdk-25-jdk-headless\n");
        assertThat(asRoot("none", "jdk").output()).contains("conda openjdk=25\n");
    }

    @ParameterizedTest
    @CsvSource({"3.8.7, false", "3.9.16, false", "3.10.0, true", "4.0.0, true"})
    void only_a_recent_maven_counts_as_installed(String version, boolean isRecent) {
        CommandRun run = bash("cache_directory() { echo " + folder + "; }\nmvn() { echo 'Apache Maven " + version
                + " (abc)'; }\nhas_maven\n");
        assertThat(run).isEqualTo(new CommandRun(isRecent ? 0 : 1, ""));
    }

    @Test
    void installs_iproute2_by_its_package_name() {
        assertThat(asRoot("none", "iproute2").output()).contains("apt-get install -y --no-install-recommends iproute2");
    }

    @Test
    void a_package_with_a_service_of_its_own_is_installed_without_having_it_started() {
        Path policy = folder.resolve("policy-rc.d");
        CommandRun run = bash("archive=none\nservice_policy=" + policy + "\n" + NOTHING_IS_INSTALLED + """
                id() { echo 0; }
                update-rc.d() { echo "update-rc.d $*"; }
                apt_get() { [[ $1 != install ]] || echo "installed $4, may it start: $("$service_policy"; echo $?)"; }
                ensure haproxy prometheus
                """);
        assertThat(run.exitCode()).as(run.output()).isZero();
        assertThat(run.output())
                .contains("installed haproxy, may it start: 101", "update-rc.d haproxy disable")
                .contains("installed prometheus, may it start: 101", "update-rc.d prometheus disable");
        assertThat(policy).doesNotExist();
    }

    @Test
    void the_engines_client_is_installed_where_it_is_a_package_of_its_own() {
        assertThat(asRoot("none", "docker").output()).contains("recommends docker.io\n");
        assertThat(asRoot("docker-cli", "docker").output()).contains("recommends docker.io docker-cli\n");
    }

    @Test
    void a_lock_of_another_installation_is_waited_for() {
        CommandRun run = bash(aptGetThatPrints("E: Could not get lock /var/lib/dpkg/lock-frontend.")
                + "sleep() { rm $locked; }\napt_get update\n");
        assertThat(run.exitCode()).as(run.output()).isZero();
        assertThat(run.output())
                .isEqualTo("bash: waiting for another process to release the package manager lock (at most 600 s)\n");
    }

    @Test
    void shows_the_apt_output_when_it_fails_or_the_lock_is_never_released() {
        String locked = "E: Could not get lock /var/lib/apt/lists/lock.";
        CommandRun wait = bash(aptGetThatPrints(locked) + "longest_apt_wait=0\napt_get update\n");
        CommandRun failure = bash(aptGetThatPrints("E: Unable to locate package x") + "apt_get install x\n");
        assertThat(wait).isEqualTo(new CommandRun(1, locked + "\nbash: apt-get update failed\n"));
        assertThat(failure)
                .isEqualTo(new CommandRun(1, "E: Unable to locate package x\nbash: apt-get install x failed\n"));
    }

    @Test
    void rejects_an_invalid_java_home_and_names_it() {
        CommandRun run = bash("JAVA_HOME=/nowhere\nensure jdk\n");
        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.output())
                .contains("invalid value \"/nowhere\" for JAVA_HOME: expected the home directory of a JDK 25 or later");
    }

    @Test
    void finds_the_jdk_and_postgresql_in_a_shell_that_exits_on_error() {
        CommandRun run = CommandRun.of(
                Map.of("JAVA_HOME", requireNonNull(System.getProperty("java.home"))),
                script("use_jdk\necho \"$JAVA_HOME\"\nfind_postgresql || echo none\n"));
        assertThat(run.exitCode()).as(run.output()).isZero();
        assertThat(run.output().lines()).hasSize(2).first().isEqualTo(System.getProperty("java.home"));
    }

    /** Returns a stub of apt-get that fails with the given message while the file {@code $locked} exists. */
    private String aptGetThatPrints(String message) {
        return "locked=" + folder.resolve("locked") + "\ntouch $locked\n" + "apt-get() { [[ ! -e $locked ]] || { echo '"
                + message + "'; return 100; }; }\n";
    }

    private CommandRun asRoot(String archive, String tools) {
        return bash("archive=" + archive + "\nnew_cluster_settings=" + folder.resolve("createcluster.conf") + "\n"
                + NOTHING_IS_INSTALLED + "id() { echo 0; }\nensure " + tools + "\n");
    }

    private static CommandRun bash(String text) {
        return CommandRun.of(Map.of(), script(text));
    }

    private static List<String> script(String text) {
        return List.of("bash", "-c", "set -euo pipefail\n. " + MODULE.resolve("local/lib.sh") + "\n" + text);
    }
}
