package io.quorate.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Debian packages that {@code mvn package} builds. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("installation")
class PackagesIT {
    private static final Path TARGET =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath().resolve("target");
    private static final String VERSION = System.getProperty("quorate.version");
    private static final String HOME = "usr/lib/quorate";
    private static final Pattern OWN_PATH = Pattern.compile("/usr/lib/quorate/[a-z/-]+");

    private Path folder = Path.of("");
    private DebianPackage agent = new DebianPackage(Path.of(""), Path.of(""));
    private DebianPackage client = agent;

    @BeforeAll
    void unpack(@TempDir Path temporary) throws IOException {
        folder = temporary;
        agent = unpack("quorate-agent");
        client = unpack("clusterctl");
    }

    private DebianPackage unpack(String name) throws IOException {
        return DebianPackage.unpack(
                TARGET.resolve(name + "_" + VERSION + "_all.deb"), Files.createDirectory(folder.resolve(name)));
    }

    @Test
    void all_files_are_owned_and_writable_only_by_root() {
        for (DebianPackage one : List.of(agent, client)) {
            assertThat(one.listing())
                    .isNotEmpty()
                    .allMatch(line -> line.matches("(d|-)rw[x-]r-[x-]r-[x-] 0/0 \\./.*|l.* 0/0 \\./.* -> /.*"));
        }
    }

    @Test
    void programs_and_systemd_files_are_installed_at_the_expected_paths() {
        assertThat(agent.listing())
                .contains(
                        "-rwxr-xr-x 0/0 ./usr/lib/quorate/bin/quorate-agent",
                        "-rwxr-xr-x 0/0 ./usr/lib/quorate/libexec/guard.sh",
                        "-rwxr-xr-x 0/0 ./usr/libexec/keepalived/quorate-check-primary",
                        "-rw-r--r-- 0/0 ./lib/systemd/system/quorate-agent.service",
                        "-rw-r--r-- 0/0 ./lib/systemd/system/quorate-agent@.service",
                        "-rw-r--r-- 0/0 ./usr/lib/quorate/lib/manual.zip",
                        "-rw-r--r-- 0/0 ./usr/lib/quorate/share/monitoring/alerts.yml",
                        "-rw-r--r-- 0/0 ./usr/lib/quorate/share/monitoring/grafana.json",
                        "-rw-r--r-- 0/0 ./lib/systemd/system/system.slice.d/10-quorate.conf",
                        "-rw-r--r-- 0/0 ./usr/lib/tmpfiles.d/quorate-agent.conf",
                        "-rw-r--r-- 0/0 ./usr/share/doc/quorate-agent/copyright")
                .anyMatch(line -> line.endsWith(" ./usr/bin/quorate-agent -> /usr/lib/quorate/bin/quorate-agent"));
        assertThat(client.listing())
                .contains(
                        "-rwxr-xr-x 0/0 ./usr/lib/quorate/bin/clusterctl",
                        "-rw-r--r-- 0/0 ./lib/systemd/system/quorate-pgbouncer.service",
                        "-rw-r--r-- 0/0 ./etc/needrestart/conf.d/quorate.conf",
                        "-rw-r--r-- 0/0 ./usr/share/doc/clusterctl/copyright")
                .anyMatch(line -> line.endsWith(" ./usr/bin/clusterctl -> /usr/lib/quorate/bin/clusterctl"))
                .anyMatch(line -> line.contains(" ./usr/share/bash-completion/completions/clusterctl -> "));
    }

    @Test
    void each_package_has_the_man_page_of_its_program() throws IOException {
        assertManPage(agent, "quorate-agent.1");
        assertManPage(client, "clusterctl.1");
    }

    private static void assertManPage(DebianPackage one, String name) throws IOException {
        Path installed = one.data().resolve("usr/share/man/man1/" + name + ".gz");
        try (InputStream page = new GZIPInputStream(Files.newInputStream(installed))) {
            assertThat(TARGET.resolveSibling("src/main/man").resolve(name)).hasBinaryContent(page.readAllBytes());
        }
    }

    /** A file that is added to the tar archive but not to the packages would be missing only on Debian. */
    @Test
    void both_together_hold_all_programs_of_the_archive_once() throws IOException {
        CommandRun archive = CommandRun.of(
                Map.of(),
                List.of(
                        "tar",
                        "-tzf",
                        TARGET.resolve("quorate-" + VERSION + ".tar.gz").toString()));
        List<String> expected = archive.output()
                .lines()
                .filter(name -> !name.endsWith("/"))
                .map(name -> name.substring(name.indexOf('/') + 1))
                .filter(name -> name.matches("(bin|lib|libexec|conf|share/(bash-completion|monitoring|keepalived))/.*"))
                // On Debian, systemd restarts the agent instead.
                .filter(name -> !name.equals("libexec/restarts.sh"))
                .toList();
        List<String> packed = new ArrayList<>(files(agent));
        packed.addAll(files(client));
        assertThat(packed).containsExactlyInAnyOrderElementsOf(new TreeSet<>(expected));
    }

    private static List<String> files(DebianPackage one) throws IOException {
        Path home = one.data().resolve(HOME);
        try (Stream<Path> files = Files.walk(home)) {
            return files.filter(Files::isRegularFile)
                    .map(file -> home.relativize(file).toString())
                    .toList();
        }
    }

    @Test
    void a_node_gets_java_the_client_of_its_own_version_and_postgresql() throws IOException {
        assertThat(agent.control().resolve("control"))
                .content()
                .contains(
                        "\nVersion: " + VERSION + "\n",
                        "\nDepends: clusterctl (= " + VERSION + "), ",
                        "\nRecommends: postgresql\n");
        assertThat(client.control().resolve("control")).content().contains("| java25-runtime-headless\n");
    }

    @Test
    void the_maintainer_scripts_are_executable_and_valid_sh() throws IOException {
        for (DebianPackage one : List.of(agent, client)) {
            try (Stream<Path> files = Files.list(one.control())) {
                for (Path script : files.filter(
                                file -> file.getFileName().toString().matches("(pre|post).*"))
                        .toList()) {
                    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(script)))
                            .isEqualTo("rwxr-xr-x");
                    CommandRun read = CommandRun.of(Map.of(), List.of("sh", "-n", script.toString()));
                    assertThat(read).as(script.toString()).isEqualTo(new CommandRun(0, ""));
                }
            }
        }
    }

    @Test
    void every_path_referenced_by_the_unit_and_scripts_is_installed() throws IOException {
        List<Path> readers = new ArrayList<>(List.of(agent.data().resolve("lib/systemd/system/quorate-agent.service")));
        try (Stream<Path> scripts = Files.list(agent.control())) {
            scripts.filter(file -> file.getFileName().toString().matches("(pre|post).*"))
                    .forEach(readers::add);
        }
        List<String> named = new ArrayList<>();
        for (Path reader : readers) {
            OWN_PATH.matcher(Files.readString(reader).replace("$home", "/" + HOME))
                    .results()
                    .forEach(found -> named.add(found.group()));
        }
        assertThat(named).contains("/usr/lib/quorate/bin/quorate-agent", "/usr/lib/quorate/libexec/stop-unit");
        assertThat(named)
                .allMatch(path -> path.endsWith("/agent-java")
                        || Files.exists(agent.data().resolve(path.substring(1)))
                        || Files.exists(client.data().resolve(path.substring(1))));
    }

    @Test
    void the_package_cannot_be_removed_while_the_agent_or_server_runs() throws IOException {
        assertThat(removed("active", "74").exitCode()).isEqualTo(1);
        assertThat(removed("active", "74").output()).contains("systemctl stop quorate-agent");
        assertThat(removed("activating", "2").exitCode()).isEqualTo(1);
        assertThat(removed("failed", "12").exitCode())
                .as("PostgreSQL keeps running")
                .isEqualTo(1);
        assertThat(removed("failed", "[not set]")).isEqualTo(new CommandRun(0, ""));
        assertThat(removed("inactive", "[not set]")).isEqualTo(new CommandRun(0, ""));
        assertThat(removed("", "")).as("no systemd").isEqualTo(new CommandRun(0, ""));
    }

    @Test
    void the_client_package_cannot_be_removed_while_the_pgbouncer_service_runs() throws IOException {
        CommandRun refused = removed(client.control(), "active", "20");

        assertThat(refused.exitCode()).isEqualTo(1);
        assertThat(refused.output()).contains("systemctl disable --now quorate-pgbouncer");
        assertThat(removed(client.control(), "inactive", "0")).isEqualTo(new CommandRun(0, ""));
    }

    private CommandRun removed(String state, String processes) throws IOException {
        return removed(agent.control(), state, processes);
    }

    private CommandRun removed(Path control, String state, String processes) throws IOException {
        program("systemctl", "[ $1 = show ] && echo '" + processes + "' || { echo '" + state + "'; exit 3; }");
        // Stub out rm so that the test cannot touch files on this machine.
        program("rm", "");
        return CommandRun.of(
                Map.of("PATH", folder.resolve("programs") + ":/usr/bin:/bin"),
                List.of(control.resolve("prerm").toString(), "remove"));
    }

    private void program(String name, String script) throws IOException {
        Path file = Files.createDirectories(folder.resolve("programs")).resolve(name);
        Files.writeString(file, "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}
